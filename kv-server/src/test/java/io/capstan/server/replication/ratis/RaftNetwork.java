package io.capstan.server.replication.ratis;

import io.capstan.server.replication.ratis.transport.RaftPeerSpec;
import io.capstan.server.replication.ratis.transport.RaftTransport;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * The network between in-process Raft nodes. It drops and delays messages at their receiver, and
 * reports each configuration entry before any node has received it.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class RaftNetwork {
  /** A configuration entry, with node ids. {@code previous} is empty unless the entry is joint. */
  public record Configuration(long term, long index, Set<String> voters, Set<String> previous) {
    /** Returns whether this entry has the same voters as another. */
    public boolean repeats(Configuration other) {
      return voters.equals(other.voters) && previous.equals(other.previous);
    }

    /** Returns whether the nodes are a quorum under this configuration. */
    public boolean isQuorum(Set<String> nodes) {
      return Stream.of(voters, previous)
          .allMatch(
              set ->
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
  private volatile Consumer<String> configurationListener = leader -> {};

  /**
   * Sets who is told the sender of each new configuration entry. No copy of it arrives meanwhile.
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

  public boolean drops(Message message) {
    return dropped.stream().anyMatch(rule -> rule.test(message));
  }

  /** Returns the transport of a node on this network. */
  public RaftTransport transport() {
    return new RaftTransport() {
      @Override
      public void customise(Parameters parameters) {}

      @Override
      public ServerInterceptor around(ServerInterceptor own) {
        return new ServerInterceptor() {
          @Override
          public <Q, P> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, P> call, Metadata headers, ServerCallHandler<Q, P> next) {
            Call<Q, P> faulty = new Call<>(call);
            return faulty.listener(own.interceptCall(faulty, headers, next));
          }
        };
      }
    };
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

  /** A call that breaks, as its connection would, when one of its messages is dropped. */
  private final class Call<Q, P> extends SimpleForwardingServerCall<Q, P> {
    private volatile @Nullable Message last;
    private volatile boolean ended;

    Call(ServerCall<Q, P> call) {
      super(call);
    }

    ServerCall.Listener<Q> listener(ServerCall.Listener<Q> receiver) {
      return new SimpleForwardingServerCallListener<>(receiver) {
        @Override
        public void onMessage(Q request) {
          Message message = observe(request);
          last = message;
          if (message != null) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(delayMillis.applyAsLong(message)));
            breakIf(drops(message));
          }
          if (!ended) {
            super.onMessage(request);
          }
        }

        @Override
        public void onHalfClose() {
          if (!ended) {
            super.onHalfClose();
          }
        }
      };
    }

    private void breakIf(boolean lost) {
      if (lost) {
        close(Status.UNAVAILABLE.withDescription("dropped by the test"), new Metadata());
      }
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
      if (!ended) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public synchronized void sendMessage(P reply) {
      Message request = last;
      // The answer to a vote request is not a candidacy of its sender.
      breakIf(
          request != null
              && request.kind() != Kind.VOTE
              && drops(new Message(request.kind(), request.to(), request.from())));
      if (!ended) {
        super.sendMessage(reply);
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (!ended) {
        ended = true;
        super.close(status, trailers);
      }
    }
  }
}
