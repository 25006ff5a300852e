package io.capstan.server.coordinator.gateway;

import io.capstan.server.coordinator.Destination;
import io.capstan.server.coordinator.admission.InboundQueue;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.security.Caller;
import io.capstan.server.security.ForwardedCallers;
import io.capstan.server.strong.shard.LeaderCache;
import io.capstan.server.transport.Forwarder;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.Shard;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** Node selection and delivery for one attempt of a request. Thread-safe; never blocks. */
public final class Dispatcher {
  private final String self;
  private final LocalOperations local;
  private final InboundQueue inbound;
  private final Forwarder forwarder;
  private final LeaderCache leaders;

  private final LongAdder forwarded = new LongAdder();

  /** Creates the dispatcher of the node {@code self}. */
  public Dispatcher(
      String self,
      LocalOperations local,
      Executor workers,
      Forwarder forwarder,
      LeaderCache leaders) {
    this.self = self;
    this.local = local;
    this.inbound = new InboundQueue(workers);
    this.forwarder = forwarder;
    this.leaders = leaders;
  }

  /** Returns the number of attempts that were forwarded. */
  public long forwarded() {
    return forwarded.sum();
  }

  String self() {
    return self;
  }

  void check(Caller caller, OperationRequest request) {
    local.check(caller, request);
  }

  /** Returns the best node that has not been tried, or null if there is none. */
  @Nullable String choose(Destination destination, List<String> tried) {
    boolean canTryHere = destination.replicas().contains(self) && !tried.contains(self);
    if (canTryHere && !destination.needsLeader()) {
      return self;
    }
    String leader = leader(destination);
    if (!leader.isEmpty() && isUsable(leader, tried)) {
      return leader;
    }
    if (canTryHere) {
      return self;
    }
    return destination.replicas().stream()
        .filter(node -> isUsable(node, tried))
        .findFirst()
        .orElse(null);
  }

  boolean isUsable(String node, List<String> tried) {
    return !tried.contains(node) && !forwarder.isSuspected(node);
  }

  private String leader(Destination destination) {
    Shard shard = destination.shard();
    return shard == null ? "" : leaders.likely(shard.getId());
  }

  /** Returns true if the local replica names the node as the leader of the destination's shard. */
  boolean isKnownLeader(String node, Destination destination) {
    Shard shard = destination.shard();
    return shard != null && leaders.known(shard.getId()).equals(node);
  }

  /** Records a shard's leader, for use while this node has no replica that knows it. */
  void noteLeader(Shard shard, String node) {
    leaders.confirm(shard.getId(), node);
  }

  /** Makes one attempt at a node. */
  CompletionStage<OperationResponse> send(
      String node, Caller caller, OperationRequest request, long nowNanos) {
    if (node.equals(self)) {
      CompletableFuture<OperationRequest> dequeued = new CompletableFuture<>();
      CompletionStage<OperationResponse> response =
          dequeued.thenCompose(it -> local.execute(it, nowNanos));
      inbound.add(1, () -> dequeued.complete(request));
      return response;
    }
    var item =
        RequestFrame.Item.newBuilder()
            .setHeader(request.header())
            .setOperation(request.operation());
    ForwardedCallers.attach(caller, item);
    forwarded.increment();
    return forwarder
        .forward(node, item, request.deadlineNanos())
        .thenApply(answer -> new OperationResponse(answer.getHeader(), answer.getOutcome()));
  }
}
