package io.capstan.server.strong.migration;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.ShardChange;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.protocol.Feature;
import io.capstan.server.core.Commands;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.core.Row;
import io.capstan.server.core.feed.FeedView;
import io.capstan.server.core.index.IndexCommands;
import io.capstan.server.log.LogPosition;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MetadataTransition;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.DigestMarks;
import io.capstan.server.strong.apply.ShardApplier;
import io.capstan.server.strong.apply.ShardRows;
import io.capstan.server.strong.apply.StoredIndexes;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Migration;
import io.capstan.v1.Node;
import io.capstan.v1.SliceRange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Real shard and metadata state machines without Raft, as the environment of a driver. */
final class MemoryCluster implements MigrationDriver.Environment {
  static final int KEYSPACE = 1;

  private final RowStore store = new MemoryRowStore();
  private ClusterState latest = new ClusterState(ClusterMetadata.getDefaultInstance());
  private final Map<Integer, ShardApplier> shards = new HashMap<>();

  /** The clock of each shard's leader. */
  final Map<Integer, Long> clocks = new HashMap<>();

  long roundTripNanos;

  /** The number of times that the driver has waited for an index. */
  int buildSteps;

  /** Selects the chunks that arrive only when the driver waits for them. */
  Predicate<MigrationStep> delayed = chunk -> false;

  final Set<Integer> unavailable = new HashSet<>();

  /** Runs before and after each of the driver's steps. */
  Runnable betweenSteps = () -> {};

  private @Nullable RecentChanges tracked;

  /** The steps that the driver has written. */
  final List<MigrationStep> steps = new ArrayList<>();

  MemoryCluster(int shards) {
    this(shards, 9);
  }

  MemoryCluster(int shards, int format) {
    var command = MetadataCommand.newBuilder();
    command
        .getBootstrapBuilder()
        .setClusterId("c")
        .setStrongShards(shards)
        .setReplication(1)
        .setFormat(format)
        .addNodes(Node.newBuilder().setId("n1").setIncarnation("0123456789abcdef").setWeight(1));
    change(command);
  }

  void change(MetadataCommand.Builder command) {
    MetadataResult result = MetadataTransition.apply(latest.metadata(), command.build());
    if (result.hasError()) {
      throw CapstanException.from(result.getError());
    }
    latest = new ClusterState(result.getMetadata());
  }

  void plan(int source, int target, SliceRange slices) {
    var plan = ShardChange.Plan.newBuilder().setEpoch(latest.metadata().getEpoch());
    if (target == latest().nextShard()) {
      plan.addShardsBuilder().addReplicas("n1");
    }
    plan.addMigrationsBuilder().setSource(source).setTarget(target).setSlices(slices);
    change(MetadataCommand.newBuilder().setChangeShards(ShardChange.newBuilder().setPlan(plan)));
  }

  void drive() {
    for (Migration migration : latest.metadata().getMigrationsList()) {
      if (tracked == null || tracked.migration != migration.getId()) {
        tracked = RecentChanges.track(migration, shard(migration.getSource()));
      }
      new MigrationDriver(latest(), tracked, this).run();
    }
  }

  void migrate(int source, int target, SliceRange slices) {
    plan(source, target, slices);
    drive();
  }

  /** Discards everything that is not in the store. */
  void restart() {
    shards.clear();
    tracked = null;
  }

  WriteOutcome apply(int shard, Command command) {
    ShardApplier applier = shard(shard);
    var entry =
        Commands.entry(clocks.getOrDefault(shard, 0L), command).toBuilder()
            .setLeaderAgeMillis(0)
            .setRepeatsExpiry(latest.supports(Feature.REPEATED_EXPIRY))
            .setSharesExpiringChecks(latest.supports(Feature.SHARED_EXPIRING_CHECKS))
            .build();
    LogPosition next = new LogPosition(1, Math.max(1, applier.position().index() + 1));
    return applier.apply(next, ByteBuffer.wrap(EntryCodec.encode(entry))).outcomes().get(0);
  }

  int ownerOf(String key) {
    return latest().shardOf(latest().keyspace("strong", 0), key.getBytes(UTF_8)).getId();
  }

  @Nullable Row stored(int shard, int keyspace, String key) {
    return new ShardRows(store, new ShardKeys(shard), shard(shard))
        .get(keyspace, Commands.text(key));
  }

  <T> T readFeed(int shard, Function<FeedView, T> reading) {
    return new ShardRows(store, new ShardKeys(shard), shard(shard))
        .readFeed(KEYSPACE, snapshot -> reading.apply(snapshot.feed()));
  }

  StoredIndexes indexes(int shard) {
    return new StoredIndexes(store, new ShardKeys(shard), KEYSPACE);
  }

  private ShardApplier shard(int id) {
    return shards.computeIfAbsent(
        id,
        unused -> {
          ShardKeys keys = new ShardKeys(id);
          ShardApplier applier =
              new ShardApplier(store, keys, new DigestMarks(store, keys, Runnable::run));
          applier.restore();
          return applier;
        });
  }

  @Override
  public WriteOutcome write(int shard, MigrationStep step) {
    if (unavailable.contains(shard)) {
      throw CapstanException.of(Failure.UNAVAILABLE, "no leader");
    }
    betweenSteps.run();
    steps.add(step);
    WriteOutcome outcome = apply(shard, Command.newBuilder().setMigration(step).build());
    betweenSteps.run();
    return outcome;
  }

  /** Builds the indexes by one row if they are not ready, like the target's leader. */
  @Override
  public boolean configureIndexes(int shard, Keyspace keyspace) {
    if (apply(shard, IndexCommands.configure(keyspace)).getNumber() == 0) {
      return true;
    }
    buildSteps++;
    var unused = apply(shard, IndexCommands.build(keyspace.getIncarnation(), 1));
    betweenSteps.run();
    return false;
  }

  @Override
  public Supplier<WriteOutcome> start(int shard, MigrationStep chunk) {
    if (delayed.test(chunk)) {
      return () -> write(shard, chunk);
    }
    WriteOutcome outcome = write(shard, chunk);
    return () -> outcome;
  }

  @Override
  public long roundTripNanos() {
    return roundTripNanos;
  }

  @Override
  public void propose(ShardChange change) {
    change(MetadataCommand.newBuilder().setChangeShards(change));
    betweenSteps.run();
  }

  @Override
  public ClusterState latest() {
    return latest;
  }

  @Override
  public ClusterState known() {
    return latest;
  }

  @Override
  public boolean allKnow(ClusterState state) {
    return true;
  }

  @Override
  public void pace() {
    betweenSteps.run();
  }

  @Override
  public void checkRunning() {}
}
