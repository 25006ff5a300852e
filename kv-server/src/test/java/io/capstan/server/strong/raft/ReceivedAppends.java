package io.capstan.server.strong.raft;

import io.capstan.server.strong.raft.transport.RaftTransport;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;

/** A record of the appends with entries that one node receives. Thread-safe. */
public final class ReceivedAppends implements RaftTransport.Interceptor {
  private final List<Long> firstIndexes = new CopyOnWriteArrayList<>();
  private volatile boolean losingReplies;

  /** Starts recording at the node's next start. */
  public static ReceivedAppends of(RaftCluster.Node node) {
    ReceivedAppends received = new ReceivedAppends();
    node.transport = node.transport.withInterceptor(received);
    return received;
  }

  /** Returns the index of each append's first entry. */
  public List<Long> firstIndexes() {
    return firstIndexes;
  }

  /** Sets whether appends go unanswered. Heartbeats are always answered. */
  public void loseReplies(boolean lose) {
    losingReplies = lose;
  }

  @Override
  public <R> CompletableFuture<R> intercept(
      Object request, Supplier<CompletableFuture<R>> delivery) {
    if (!(request instanceof AppendEntriesRequestProto append) || append.getEntriesCount() == 0) {
      return delivery.get();
    }
    boolean lost = losingReplies;
    firstIndexes.add(append.getEntries(0).getIndex());
    CompletableFuture<R> reply = delivery.get();
    return lost ? new CompletableFuture<>() : reply;
  }
}
