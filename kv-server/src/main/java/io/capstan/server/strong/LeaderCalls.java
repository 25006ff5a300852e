package io.capstan.server.strong;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.peer.v1.ShardCommand;
import io.capstan.protocol.Feature;
import io.capstan.server.membership.ClusterState;
import io.capstan.server.replication.ReplicaRuntime;
import io.capstan.server.transport.ReplicaPeers;
import io.capstan.v1.Shard;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * The client that finds a shard's leader on any node for an internal command, and its server.
 * Thread-safe.
 */
public final class LeaderCalls implements ShardCalls {
  /** The default time for retries, which covers the election of a new shard's first leader. */
  public static final Duration TIMEOUT = Duration.ofSeconds(15);

  private static final long RETRY_MILLIS = 20;

  private final String self;
  private final Supplier<ClusterState> cluster;
  private final IntFunction<String> knownLeaders;
  private final ShardCalls local;
  private final ReplicaPeers peers;
  private final ReplicaRuntime runtime;
  private final Map<Integer, String> lastTried = new ConcurrentHashMap<>();

  /**
   * Creates the client and server.
   *
   * @param knownLeaders returns a shard's leader according to the local replica, or an empty string
   * @param local executes a command on this node's replica; may read from disk
   */
  public LeaderCalls(
      String self,
      Supplier<ClusterState> cluster,
      IntFunction<String> knownLeaders,
      ShardCalls local,
      ReplicaPeers peers,
      ReplicaRuntime runtime) {
    this.self = self;
    this.cluster = cluster;
    this.knownLeaders = knownLeaders;
    this.local = local;
    this.peers = peers;
    this.runtime = runtime;
  }

  /** Executes a command with the default timeout. */
  public CompletionStage<WriteOutcome> call(int shard, Command command) {
    return call(shard, command, runtime.ticker().nanos() + TIMEOUT.toNanos());
  }

  @Override
  public CompletionStage<WriteOutcome> call(int shard, Command command, long deadlineNanos) {
    Call call = new Call(shard, command, deadlineNanos);
    String leader = knownLeaders.apply(shard);
    call.attempt(leader.isEmpty() ? lastTried.getOrDefault(shard, "") : leader);
    return call.result;
  }

  /** Executes another node's command on the local replica. The stage never fails. */
  public CompletionStage<ReplicaAnswer> answer(ReplicaRequest request) {
    ReplicaAnswer.Builder answer = ReplicaAnswer.newBuilder().setId(request.getId());
    return CompletableFuture.completedFuture(request.getShardCommand())
        .thenCompose(this::execute)
        .handle(
            (outcome, failure) ->
                (failure == null
                        ? answer.setShardOutcome(outcome.toByteString())
                        : answer.setError(CapstanException.from(failure).error()))
                    .build());
  }

  private CompletionStage<WriteOutcome> execute(ShardCommand request) {
    ClusterState state = cluster.get();
    if (!state.formed() || !state.supports(Feature.TRANSACTIONS)) {
      throw CapstanException.of(Failure.UNAVAILABLE, "the metadata of node " + self + " is behind");
    }
    if (request.getClusterIncarnation() != state.incarnation()) {
      throw CapstanException.of(
          Failure.WRONG_CLUSTER, "the call is for another cluster with the same name");
    }
    long deadline =
        runtime.ticker().nanos() + TimeUnit.MILLISECONDS.toNanos(request.getTimeoutMillis());
    return local.call(request.getShard(), parse(request.getCommand(), Command.parser()), deadline);
  }

  private static <M> M parse(ByteString bytes, Parser<M> parser) {
    try {
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw CapstanException.of(
          Failure.MALFORMED_FRAME, "a shard command is malformed: " + e.getMessage());
    }
  }

  /** The attempts of one command, each of which starts after the previous one has ended. */
  private final class Call {
    private final CompletableFuture<WriteOutcome> result = new CompletableFuture<>();
    private final int shard;
    private final Command command;
    private final long deadlineNanos;
    private int guesses;

    Call(int shard, Command command, long deadlineNanos) {
      this.shard = shard;
      this.command = command;
      this.deadlineNanos = deadlineNanos;
    }

    void attempt(String suggested) {
      var unused =
          CompletableFuture.completedFuture(suggested)
              .thenCompose(node -> send(node.isEmpty() ? guess() : node))
              .whenComplete(
                  (outcome, failure) -> {
                    if (failure == null) {
                      result.complete(outcome);
                    } else {
                      retry(CapstanException.from(failure));
                    }
                  });
    }

    private String guess() {
      Shard placed = cluster.get().layout().find(shard);
      if (placed == null) {
        throw CapstanException.of(Failure.UNAVAILABLE, "the shard is new or has been removed");
      }
      return placed.getReplicas(guesses++ % placed.getReplicasCount());
    }

    private CompletionStage<WriteOutcome> send(String node) {
      lastTried.put(shard, node);
      if (node.equals(self)) {
        return local.call(shard, command, deadlineNanos);
      }
      var request =
          ShardCommand.newBuilder()
              .setClusterIncarnation(cluster.get().incarnation())
              .setShard(shard)
              .setCommand(command.toByteString())
              .setTimeoutMillis((int) millisLeft());
      CompletableFuture<WriteOutcome> reply =
          peers
              .replicate(node, ReplicaRequest.newBuilder().setShardCommand(request))
              .thenApply(answer -> parse(answer.getShardOutcome(), WriteOutcome.parser()))
              .toCompletableFuture();
      var timeout =
          runtime
              .scheduler()
              .alarms()
              .create(
                  () ->
                      reply.completeExceptionally(
                          CapstanException.of(
                              Failure.OUTCOME_UNKNOWN, "node " + node + " did not respond")));
      timeout.setNoLaterThan(deadlineNanos);
      return reply.whenComplete((outcome, failure) -> timeout.cancel());
    }

    private long millisLeft() {
      return Math.max(0, TimeUnit.NANOSECONDS.toMillis(deadlineNanos - runtime.ticker().nanos()));
    }

    private void retry(CapstanException cause) {
      lastTried.remove(shard);
      if (!cause.failure().retryable() && cause.failure().definite()) {
        result.completeExceptionally(cause);
      } else if (millisLeft() > RETRY_MILLIS && !cluster.get().isRetired(shard)) {
        Runnable again = () -> attempt(cause.error().getTryNode());
        var unused =
            runtime
                .timers()
                .schedule(
                    () -> runtime.replies().execute(again), RETRY_MILLIS, TimeUnit.MILLISECONDS);
      } else {
        result.completeExceptionally(
            CapstanException.of(
                Failure.UNAVAILABLE, "shard %d: %s".formatted(shard, cause.error().getMessage())));
      }
    }
  }
}
