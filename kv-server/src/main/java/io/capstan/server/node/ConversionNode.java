package io.capstan.server.node;

import io.capstan.log.v1.ConversionRecord;
import io.capstan.peer.v1.ConversionCall;
import io.capstan.peer.v1.ConversionReply;
import io.capstan.server.cluster.conversion.AppliedWaits;
import io.capstan.server.cluster.conversion.ConversionContext;
import io.capstan.server.cluster.conversion.ConversionDriver;
import io.capstan.server.cluster.conversion.ConversionRecords;
import io.capstan.server.cluster.conversion.ConversionSource;
import io.capstan.server.cluster.conversion.ConversionStores;
import io.capstan.server.cluster.conversion.ConversionTarget;
import io.capstan.server.cluster.conversion.EventualSource;
import io.capstan.server.cluster.conversion.FenceRollout;
import io.capstan.server.cluster.conversion.MemberRollout;
import io.capstan.server.cluster.conversion.MemberSteps;
import io.capstan.server.cluster.conversion.StrongSource;
import io.capstan.server.cluster.conversion.StrongTarget;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MemberCalls;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.ConversionProgress;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The wiring of a node's part in conversions and fences, as driver and as member. It has no
 * transport of its own, so the simulator runs it too. Thread-safe; no method blocks.
 */
public final class ConversionNode implements AutoCloseable {
  /** Less than a client's deadline, so that it learns which shard lacks a fence. */
  private static final Duration FENCE_TIMEOUT = Duration.ofSeconds(3);

  private final ConversionContext context;
  private final ShardCalls shards;
  private final AppliedWaits appliedWaits;
  private final EventualConversions eventual;
  private final Substitutes substitutes;
  private final int rowsPerBatch;
  private final MemberSteps steps;
  private final MemberCalls members;
  private final MemberRollout rollout;
  private final ConversionDriver driver;

  /**
   * Wires the components.
   *
   * @param replicas returns this node's replica of a shard, or null if none is open
   * @param rowsPerBatch the size of the sources' batches, or 0 for their defaults
   */
  public ConversionNode(
      ConversionContext context,
      ShardCalls shards,
      IntFunction<@Nullable ShardReplica> replicas,
      EventualConversions eventual,
      Substitutes substitutes,
      int rowsPerBatch) {
    this.context = context;
    this.shards = shards;
    this.eventual = eventual;
    this.substitutes = substitutes;
    this.rowsPerBatch = rowsPerBatch;
    appliedWaits = new AppliedWaits(replicas, context.ticker());
    steps = new MemberSteps(context, this::execute);
    members = substitutes.memberCalls(steps);
    rollout = new MemberRollout(members, new Stores());
    driver = new ConversionDriver(context, rollout);
  }

  static ConversionNode of(NodeComponents components) {
    Seams seams = components.seams;
    Membership cluster = components.cluster;
    var context =
        new ConversionContext(
            cluster.id(),
            cluster.view(),
            components.strong::leadsMetadata,
            cluster.metadata()::propose,
            (member, call, timeout) -> cluster.peers().convert(member.getId(), call, timeout),
            name -> components.backups.drops().awaitFollowers(List.of(name)),
            components.bulk.operations(),
            seams.ticker(),
            () -> Instant.ofEpochMilli(components.runtime.shardClock().millis()),
            seams.timers(),
            components.threads.workers());
    var node =
        new ConversionNode(
            context,
            components.transactions.leaders(),
            components.strong.local()::replica,
            components.eventual.conversions(),
            seams.substitutes(),
            0);
    components.metrics.watchByKeyspace(Metric.CONVERSION_STUCK, node.driver::stuck, Math::max);
    return node;
  }

  /** Starts to drive conversions whenever this node leads the metadata group. */
  public void start() {
    driver.start();
  }

  /** Handles {@code Peer.Convert}. */
  public CompletionStage<ConversionReply> answer(ConversionCall call) {
    return steps.answer(call);
  }

  /** See {@link MemberRollout#enforce}. */
  public CompletionStage<?> enforceFence(ClusterState altered, Keyspace keyspace) {
    return rollout.enforce(altered, keyspace);
  }

  /** Returns the progress of the conversions that this node drives. */
  public List<ConversionProgress> progress() {
    return driver.progress();
  }

  @Override
  public void close() {
    driver.close();
  }

  private CompletionStage<ConversionReply> execute(ConversionCall call) {
    ConversionReply empty = ConversionReply.getDefaultInstance();
    int keyspace = call.getKeyspaceIncarnation();
    return switch (call.getStepCase()) {
      case DRAIN -> eventual.drain(keyspace).thenApply(drained -> empty);
      case AWAIT_APPLIED -> appliedWaits.await(call.getAwaitApplied()).thenApply(done -> empty);
      case EVENTUAL ->
          eventual
              .step(keyspace, call.getEventual())
              .thenApply(reply -> empty.toBuilder().setEventual(reply).build());
      case STEP_NOT_SET -> CompletableFuture.completedFuture(empty);
    };
  }

  private int rowsPerBatch(int byDefault) {
    return rowsPerBatch == 0 ? byDefault : rowsPerBatch;
  }

  private final class Stores implements ConversionStores {
    @Override
    public ConversionSource source(ClusterState state, ConversionRecord record) {
      Keyspace source = ConversionRecords.source(state, record).orElseThrow();
      return substitutes.conversionSource(
          source.getMode() == Mode.MODE_EVENTUAL
              ? eventual.source(record, members, rowsPerBatch(EventualSource.ROWS_PER_BATCH))
              : new StrongSource(
                  source,
                  record.getCheckpoint().getPosition(),
                  context.view(),
                  shards,
                  context.ticker(),
                  rowsPerBatch(StrongSource.ROWS_PER_BATCH)));
    }

    @Override
    public ConversionTarget target(ClusterState state, ConversionRecord record) {
      Keyspace target = ConversionRecords.target(state, record).orElseThrow();
      return substitutes.conversionTarget(
          target.getMode() == Mode.MODE_EVENTUAL
              ? eventual.target(record, members)
              : new StrongTarget(
                  target, record.getRun(), context.view(), shards, members, context.ticker()));
    }

    @Override
    public CompletionStage<?> fenceShards(ClusterState state, Keyspace keyspace) {
      return new FenceRollout(shards, context.ticker())
          .apply(state, keyspace, context.view().plusRoundTrips(FENCE_TIMEOUT, 4));
    }
  }
}
