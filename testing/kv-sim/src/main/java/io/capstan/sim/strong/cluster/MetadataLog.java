package io.capstan.sim.strong.cluster;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.ShardChange;
import io.capstan.protocol.Feature;
import io.capstan.ring.Resharding;
import io.capstan.ring.SliceRanges;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MetadataTransition;
import io.capstan.sim.strong.model.Count;
import io.capstan.sim.strong.model.Index;
import io.capstan.v1.FeedSettings;
import io.capstan.v1.Migration;
import io.capstan.v1.Mode;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The real metadata state machine on one log that never fails. Nodes learn of changes late. */
public final class MetadataLog {
  /** The log's name on the network. */
  public static final String ADDRESS = "metadata";

  public static final String PLAIN_KEYSPACE = "strong";
  public static final String TAGGED_KEYSPACE = "tagged";

  private static final int REPLICATION = 3;
  private static final int SHARDS_MAX = 6;

  /** The initial metadata by size, because computing a placement takes longer than a run. */
  private static final Map<List<Integer>, ClusterMetadata> FORMED = new ConcurrentHashMap<>();

  private final StrongCluster cluster;
  private ClusterState state;
  private @Nullable MetadataLeader leader;

  MetadataLog(StrongCluster cluster, ClusterState initial) {
    this.cluster = cluster;
    this.state = initial;
  }

  /** Returns a new cluster, with the latest format or with that of release 3. */
  public static ClusterState formed(int nodes, int shards, boolean isUpgraded) {
    return new ClusterState(
        withSlices(nodes, shards).toBuilder()
            .clearSlices()
            .setFormat(isUpgraded ? Feature.LATEST_FORMAT : Feature.SNAPSHOT_READS.format() - 1)
            .build());
  }

  /** Returns the metadata of a new cluster, with a placement for EVENTUAL keyspaces. */
  public static ClusterMetadata withSlices(int nodes, int shards) {
    return FORMED.computeIfAbsent(List.of(nodes, shards), size -> bootstrap(nodes, shards));
  }

  /** Puts each node into a region that has the node's name. */
  public static ClusterState inRegions(ClusterState state) {
    ClusterMetadata.Builder labeled = state.metadata().toBuilder();
    labeled.getNodesBuilderList().forEach(node -> node.setRegion(node.getId()));
    return new ClusterState(labeled.build());
  }

  private static ClusterMetadata bootstrap(int nodes, int shards) {
    var form = MetadataCommand.newBuilder();
    var bootstrap =
        form.getBootstrapBuilder()
            .setClusterId("simulated")
            .setStrongShards(shards)
            .setReplication(REPLICATION);
    for (int i = 1; i <= nodes; i++) {
      String id = "n" + i;
      bootstrap
          .addNodesBuilder()
          .setId(id)
          .setIncarnation("disk")
          .setAddress(id + ":1")
          .setRaftAddress(id + ":2")
          .setZone(id)
          .setWeight(100);
    }
    var create = MetadataCommand.newBuilder();
    create
        .getCreateKeyspaceBuilder()
        .setName(TAGGED_KEYSPACE)
        .setMode(Mode.MODE_STRONG)
        .setHashTags(true);
    ClusterMetadata formed =
        MetadataTransition.apply(ClusterMetadata.getDefaultInstance(), form.build()).getMetadata();
    return MetadataTransition.apply(formed, create.build()).getMetadata();
  }

  public ClusterState state() {
    return state;
  }

  void electLeaders(RandomGenerator random) {
    leader = new MetadataLeader(cluster, random);
  }

  /** Returns the leadership, which only a cluster with conversions has. */
  public MetadataLeader leader() {
    return Objects.requireNonNull(leader);
  }

  /** Starts to split a shard at a random slice, unless a migration is running. */
  public void split(RandomGenerator random) {
    List<Shard> shards = inSliceOrder();
    Shard source = shards.get(random.nextInt(shards.size()));
    SliceRange slices = SliceRanges.of(source);
    if (slices.getCount() < 2 || shards.size() == SHARDS_MAX) {
      return;
    }
    SliceRange upper =
        SliceRanges.between(
            slices.getFirst() + random.nextInt(1, slices.getCount()), SliceRanges.end(slices));
    var plan =
        ShardChange.Plan.newBuilder()
            .addMigrations(Resharding.migration(source.getId(), state.nextShard(), upper));
    var target = plan.addShardsBuilder();
    int first = random.nextInt(state.nodes().size());
    for (int i = 0; i < REPLICATION; i++) {
      target.addReplicas(state.nodes().get((first + i) % state.nodes().size()).getId());
    }
    start(plan);
  }

  /** Starts to merge two adjacent shards, unless a migration is running. */
  public void merge(RandomGenerator random) {
    List<Shard> shards = inSliceOrder();
    if (shards.size() > 1) {
      int first = random.nextInt(shards.size() - 1);
      List<Shard> pair =
          shards.subList(first, first + 2).stream()
              .sorted(Comparator.comparingInt(Shard::getId))
              .toList();
      start(
          ShardChange.Plan.newBuilder()
              .addMigrations(
                  Resharding.migration(
                      pair.get(1).getId(), pair.get(0).getId(), SliceRanges.of(pair.get(1)))));
    }
  }

  public void cancelMigration() {
    change(ShardChange.newBuilder().setCancel(true));
  }

  /** Changes a keyspace's feed, unless the upgrade is unfinished. A retention of 0 turns it off. */
  public void alterFeed(String keyspace, long retentionMillis, long maxBytes, boolean previous) {
    if (state.supports(Feature.CHANGE_FEEDS)) {
      if (retentionMillis > 0 && feed(keyspace).getRetentionMillis() == 0) {
        cluster.verdict.count(Count.FEED_STARTS);
        cluster.verdict.count(Count.FEED_STARTS_IN_MIGRATIONS, state.migrations().size());
      }
      var alter = MetadataCommand.newBuilder();
      alter
          .getAlterKeyspaceBuilder()
          .setName(keyspace)
          .setFeedRetentionMillis(retentionMillis)
          .setFeedMaxBytes(maxBytes);
      if (state.supports(Feature.PREVIOUS_VALUES)) {
        alter.getAlterKeyspaceBuilder().setFeedPrevious(previous);
      }
      MetadataResult result = apply(alter.build());
      cluster.verdict.require(!result.hasError(), () -> StrongCluster.print(result.getError()));
    }
  }

  public FeedSettings feed(String keyspace) {
    return state.keyspace(keyspace, 0).getFeed();
  }

  public List<Index> indexes(String keyspace) {
    return state.keyspace(keyspace, 0).getIndexes().getIndexesList().stream()
        .map(index -> Index.named(index.getName()))
        .toList();
  }

  /** Creates an index. Returns false if it exists, or the upgrade is unfinished. */
  public boolean createIndex(String keyspace, Index index) {
    var create = MetadataCommand.newBuilder();
    create
        .getCreateIndexBuilder()
        .setKeyspace(keyspace)
        .setName(index.indexName())
        .addAllFields(index.pointers());
    return state.supports(Feature.INDEXES)
        && !indexes(keyspace).contains(index)
        && succeeds(create);
  }

  /** Drops an index. Returns false if it does not exist. */
  public boolean dropIndex(String keyspace, Index index) {
    var drop = MetadataCommand.newBuilder();
    drop.getDropIndexBuilder().setKeyspace(keyspace).setName(index.indexName());
    return indexes(keyspace).contains(index) && succeeds(drop);
  }

  private boolean succeeds(MetadataCommand.Builder command) {
    MetadataResult result = apply(command.build());
    cluster.verdict.require(!result.hasError(), () -> StrongCluster.print(result.getError()));
    return !result.hasError();
  }

  public void finishUpgrade() {
    if (state.metadata().getFormat() < Feature.LATEST_FORMAT) {
      cluster.verdict.count(Count.UPGRADES);
      publish(
          state.metadata().toBuilder()
              .setFormat(Feature.LATEST_FORMAT)
              .setEpoch(state.epoch() + 1)
              .build());
    }
  }

  /** Returns the shards that own slices. */
  public List<Shard> inSliceOrder() {
    return state.shards().stream()
        .filter(shard -> shard.getSlices() > 0)
        .sorted(Comparator.comparingInt(shard -> SliceRanges.of(shard).getFirst()))
        .toList();
  }

  private void start(ShardChange.Plan.Builder plan) {
    change(ShardChange.newBuilder().setPlan(plan.setEpoch(state.epoch())));
  }

  private void change(ShardChange.Builder change) {
    apply(MetadataCommand.newBuilder().setChangeShards(change).build());
  }

  public MetadataResult apply(MetadataCommand command) {
    ClusterState before = state;
    MetadataResult result = MetadataTransition.apply(state.metadata(), command);
    if (result.getMetadata().getEpoch() > state.epoch()) {
      cluster.verdict.trace(() -> "metadata " + StrongCluster.print(command));
      if (command.getChangeShards().hasFinish()) {
        count(state.migrations().get(0));
      }
      publish(result.getMetadata());
    }
    ConversionObserver observer = cluster.conversions();
    if (observer != null) {
      observer.proposed(command, before, result);
    }
    return result;
  }

  private void count(Migration finished) {
    Count kind = finished.getTarget() > finished.getSource() ? Count.SPLITS : Count.MERGES;
    cluster.verdict.count(finished.getSwitched() ? kind : Count.CANCELED_MIGRATIONS);
  }

  private void publish(ClusterMetadata metadata) {
    state = new ClusterState(metadata);
    cluster.createLogs(state);
    cluster.hosts().stream()
        .filter(host -> leader == null || leader.pushesTo(host))
        .forEach(this::notifyOfChanges);
  }

  void notifyOfChanges(Host host) {
    ClusterMetadata latest = state.metadata();
    if (host.epoch() < latest.getEpoch()) {
      cluster.network.send(ADDRESS, host.id(), () -> host.run(server -> server.learn(latest)));
    }
  }
}
