package io.capstan.server.strong.raft;

import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.server.strong.raft.transport.RaftTransport;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.jspecify.annotations.Nullable;

/**
 * The network between in-process Raft nodes. It drops and delays messages at their receiver, and
 * reports each configuration entry before any node has received it.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class RaftNetwork implements RaftTransport.Interceptor {
  /** A configuration entry, with node ids. {@code previous} is empty unless the entry is joint. */
  public record Configuration(long term, long index, Set<String> voters, Set<String> previous) {
    /** Returns whether this entry has the same voters as another. */
    public boolean repeats(Configuration other) {
      return voters.equals(other.voters) && previous.equals(other.previous);
    }

    /** Returns whether the nodes are a quorum under this configuration. */
    public boolean isQuorum(Set<String> nodes) {
      return Stream.of(voters, previous)
          .allMatch(set ->
              set.isEmpty() || 2 * set.stream().filter(nodes::contains).count() > set.size());
    }
  }

  /** The kinds of request. */
  public enum Kind {
    APPEND,
    SNAPSHOT,
    VOTE
  }

  /** A request between two nodes. */
  public record Message(Kind kind, String from, String to) {}

  private final Set<Configuration> configurations = new LinkedHashSet<>();
  private final List<Predicate<Message>> dropped = new CopyOnWriteArrayList<>();
  private volatile ToLongFunction<Message> delayMillis = message -> 0;
  private volatile Duration replyDelay = Duration.ZERO;
  private volatile Consumer<String> configurationListener = leader -> {};

  /**
   * Sets the listener that receives the sender of each new configuration entry. The entry is not
   * delivered until the listener returns.
   */
  public void onConfiguration(Consumer<String> listener) {
    configurationListener = listener;
  }

  /** Returns the configuration entries that were sent so far. */
  public synchronized List<Configuration> configurations() {
    return List.copyOf(configurations);
  }

  /** Drops matching requests, and replies that would match as requests, until {@link #restore}. */
  public void drop(Predicate<Message> rule) {
    dropped.add(rule);
  }

  public void restore(Predicate<Message> rule) {
    dropped.remove(rule);
  }

  public void delay(ToLongFunction<Message> millis) {
    delayMillis = millis;
  }

  /** Delays all requests and replies, each by half of the given time. */
  public void delayRoundTrips(Duration roundTrip) {
    replyDelay = roundTrip.dividedBy(2);
    delay(message -> replyDelay.toMillis());
  }

  public boolean drops(Message message) {
    return dropped.stream().anyMatch(rule -> rule.test(message));
  }

  /** Returns the transport of a node on this network. */
  public RaftTransport transport() {
    return RaftTransport.plaintext().withInterceptor(this);
  }

  @Override
  public boolean mayBlock() {
    return true;
  }

  @Override
  public <R> CompletableFuture<R> intercept(
      Object request, Supplier<CompletableFuture<R>> delivery) {
    Message message = observe(request);
    if (message == null) {
      return delivery.get();
    }
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(delayMillis.applyAsLong(message)));
    failIfDropped(message);
    return delivery
        .get()
        .thenApplyAsync(
            reply -> {
              // The answer to a vote request is not a candidacy of its sender.
              if (message.kind() != Kind.VOTE) {
                failIfDropped(new Message(message.kind(), message.to(), message.from()));
              }
              return reply;
            },
            CompletableFuture.delayedExecutor(
                replyDelay.toNanos(), TimeUnit.NANOSECONDS, Runnable::run));
  }

  private void failIfDropped(Message message) {
    if (drops(message)) {
      throw new IllegalStateException("dropped by the test");
    }
  }

  private @Nullable Message observe(Object request) {
    if (request instanceof AppendEntriesRequestProto append) {
      Message message = message(Kind.APPEND, append.getServerRequest());
      append.getEntriesList().stream()
          .filter(LogEntryProto::hasConfigurationEntry)
          .forEach(entry -> report(message.from(), entry));
      return message;
    }
    if (request instanceof InstallSnapshotRequestProto install) {
      return message(Kind.SNAPSHOT, install.getServerRequest());
    }
    return request instanceof RequestVoteRequestProto vote
        ? message(Kind.VOTE, vote.getServerRequest())
        : null;
  }

  private synchronized void report(String leader, LogEntryProto entry) {
    Configuration configuration =
        new Configuration(
            entry.getTerm(),
            entry.getIndex(),
            nodes(entry.getConfigurationEntry().getPeersList()),
            nodes(entry.getConfigurationEntry().getOldPeersList()));
    if (configurations.add(configuration)) {
      configurationListener.accept(leader);
    }
  }

  private static Set<String> nodes(List<RaftPeerProto> peers) {
    return peers.stream()
        .map(peer -> RaftPeerSpec.nodeIdOf(peer.getId().toStringUtf8()))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static Message message(Kind kind, RaftRpcRequestProto header) {
    return new Message(
        kind,
        RaftPeerSpec.nodeIdOf(header.getRequestorId().toStringUtf8()),
        RaftPeerSpec.nodeIdOf(header.getReplyId().toStringUtf8()));
  }
}
