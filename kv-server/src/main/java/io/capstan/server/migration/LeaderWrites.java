package io.capstan.server.migration;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.peer.v1.WriteShardRequest;
import io.capstan.peer.v1.WriteShardResponse;
import io.capstan.server.files.DiskGuard;
import io.capstan.server.membership.ClusterState;
import io.capstan.server.replication.ReplicaRuntime;
import io.capstan.server.replication.log.StrongShard;
import io.capstan.server.replication.log.Written;
import io.capstan.server.strong.LocalShards;
import io.capstan.server.transport.PeerClient;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** A {@link ShardWriter} that finds a shard's leader on any node, and its server. Thread-safe. */
public final class LeaderWrites implements ShardWriter {
  /** The time for retries, which covers the election of a new shard's first leader. */
  static final Duration TIMEOUT = Duration.ofSeconds(15);

  private static final long RETRY_MILLIS = 20;

  private final String self;
  private final Supplier<ClusterState> cluster;
  private final LocalShards shards;
  private final PeerClient peers;
  private final DiskGuard disk;
  private final ReplicaRuntime runtime;
  private final Map<Integer, String> leaders = new ConcurrentHashMap<>();

  public LeaderWrites(
      String self,
      Supplier<ClusterState> cluster,
      LocalShards shards,
      PeerClient peers,
      DiskGuard disk,
      ReplicaRuntime runtime) {
    this.self = self;
    this.cluster = cluster;
    this.shards = shards;
    this.peers = peers;
    this.disk = disk;
    this.runtime = runtime;
  }

  @Override
  public CompletionStage<WriteOutcome> write(int shard, Command command) {
    Call call = new Call(shard, command);
    call.attempt(leaders.getOrDefault(shard, ""));
    return call.result;
  }

  /** Writes another node's command to the local replica. */
  public CompletionStage<WriteShardResponse> answer(WriteShardRequest request) {
    ClusterState state = cluster.get();
    if (request.getClusterIncarnation() != state.incarnation()) {
      throw CapstanException.of(
          Failure.WRONG_CLUSTER, "the call is for another cluster with the same name");
    }
    state.requireFormat9("migrating slices");
    Command command = parse(request.getCommand(), Command.parser());
    if (!command.hasAdoptSession()
        && command.getMigration().getKindCase() == MigrationStep.KindCase.KIND_NOT_SET) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED, "the command is not part of a migration");
    }
    return writeHere(request.getShard(), command)
        .thenApply(
            outcome -> WriteShardResponse.newBuilder().setOutcome(outcome.toByteString()).build());
  }

  private CompletionStage<WriteOutcome> writeHere(int shard, Command command) {
    StrongShard log =
        shards
            .log(shard)
            .orElseThrow(
                () ->
                    CapstanException.of(
                        Failure.NOT_A_REPLICA,
                        "shard %d is not open on node %s".formatted(shard, self)));
    if (command.getMigration().hasChunk() && !disk.admitsWrite()) {
      throw CapstanException.of(Failure.DISK_FULL, disk.refusal());
    }
    return log.write(command, deadline()).thenApply(Written::outcome);
  }

  private long deadline() {
    return runtime.ticker().nanos() + TIMEOUT.toNanos();
  }

  private static <M> M parse(ByteString bytes, Parser<M> parser) {
    try {
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw CapstanException.of(
          Failure.MALFORMED_FRAME, "a shard write is malformed: " + e.getMessage());
    }
  }

  /** The attempts of one write, each of which starts after the previous one has ended. */
  private final class Call {
    private final CompletableFuture<WriteOutcome> result = new CompletableFuture<>();
    private final long deadlineNanos = deadline();
    private final int shard;
    private final Command command;
    private int guesses;

    Call(int shard, Command command) {
      this.shard = shard;
      this.command = command;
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
      List<String> replicas = cluster.get().shard(shard).getReplicasList();
      return replicas.get(guesses++ % replicas.size());
    }

    private CompletionStage<WriteOutcome> send(String node) {
      leaders.put(shard, node);
      if (node.equals(self)) {
        return writeHere(shard, command);
      }
      ClusterState state = cluster.get();
      var request =
          WriteShardRequest.newBuilder()
              .setClusterId(state.clusterId())
              .setClusterIncarnation(state.incarnation())
              .setShard(shard)
              .setCommand(command.toByteString());
      return peers
          .writeShard(node, request.build())
          .thenApply(response -> parse(response.getOutcome(), WriteOutcome.parser()));
    }

    private void retry(CapstanException cause) {
      leaders.remove(shard);
      Failure failure = cause.failure();
      boolean isTransient =
          failure != Failure.DISK_FULL && (failure.retryable() || !failure.definite());
      if (isTransient && deadlineNanos - runtime.ticker().nanos() > 0) {
        Runnable again = () -> attempt(cause.error().getTryNode());
        var unused =
            runtime
                .timers()
                .schedule(
                    () -> runtime.replies().execute(again), RETRY_MILLIS, TimeUnit.MILLISECONDS);
      } else {
        result.completeExceptionally(cause);
      }
    }
  }
}
