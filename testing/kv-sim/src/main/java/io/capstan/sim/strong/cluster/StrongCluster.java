package io.capstan.sim.strong.cluster;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.TextFormat;
import io.capstan.log.v1.Intent;
import io.capstan.server.core.index.IndexHeads;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.node.Substitutes;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.sim.environment.Events;
import io.capstan.sim.environment.Network;
import io.capstan.sim.strong.model.Verdict;
import io.capstan.sim.strong.model.WriteObserver;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Shard;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The nodes, logs and metadata of one run, and the network between them. */
public final class StrongCluster {
  final Events events;
  final Network network;
  final Verdict verdict;
  final WriteObserver commits;
  final Substitutes substitutes;
  final Metrics metrics = new Metrics();

  private final SplittableRandom random;
  private final MetadataLog metadata;
  private final Map<String, Host> hosts = new LinkedHashMap<>();
  private final Map<Long, ReplicatedLog> logs = new LinkedHashMap<>();
  private @Nullable ConversionObserver conversions;

  /** Creates a cluster whose nodes are down. */
  public StrongCluster(
      ClusterState initial,
      Events events,
      Verdict verdict,
      WriteObserver commits,
      Substitutes substitutes,
      SplittableRandom random) {
    this.events = events;
    this.verdict = verdict;
    this.commits = commits;
    this.substitutes = substitutes;
    this.random = random;
    this.network = new Network(events, random.split());
    this.metadata = new MetadataLog(this, initial);
    initial
        .nodes()
        .forEach(node ->
            hosts.put(
                node.getId(), new Host(node.getId(), this, initial.metadata(), random.split())));
    createLogs(initial);
  }

  /** Gives the nodes EVENTUAL replicas and the driver of conversions. Call it before they start. */
  public void enableConversions(ConversionObserver observer) {
    conversions = observer;
    metadata.electLeaders(random.split());
  }

  @Nullable ConversionObserver conversions() {
    return conversions;
  }

  void createLogs(ClusterState state) {
    for (Shard shard : state.shards()) {
      logs.computeIfAbsent(
          shard.getLineage(), lineage -> new ReplicatedLog(shard, this, random.split()));
    }
  }

  public Network network() {
    return network;
  }

  public MetadataLog metadata() {
    return metadata;
  }

  public List<Host> hosts() {
    return List.copyOf(hosts.values());
  }

  Host host(String id) {
    return requireNonNull(hosts.get(id));
  }

  ReplicatedLog log(long lineage) {
    return requireNonNull(logs.get(lineage));
  }

  /** Returns the logs of the shards that have not been removed. */
  public List<ReplicatedLog> logs() {
    return metadata.state().shards().stream().map(shard -> log(shard.getLineage())).toList();
  }

  /** Runs the periodic tasks of all nodes now. */
  public void runPeriodicTasks() {
    hosts.values().forEach(host -> host.run(Server::runPeriodicTasks));
  }

  /** Returns the values that the leaders have in unresolved intents. */
  public Set<String> intentValues() {
    return atLeaders(Server::intents)
        .flatMap(intent -> intent.getLocksList().stream())
        .filter(Intent.Lock::hasPut)
        .map(lock -> lock.getPut().toStringUtf8())
        .collect(Collectors.toCollection(HashSet::new));
  }

  public boolean isBuildingIndex() {
    return atLeaders((server, shard) -> server.indexes(shard).values())
        .anyMatch(head -> IndexHeads.building(head) > 0);
  }

  private <T> Stream<T> atLeaders(BiFunction<Server, Integer, Collection<T>> state) {
    return logs().stream()
        .flatMap(log ->
            Stream.ofNullable(log.leader().server())
                .flatMap(server -> state.apply(server, log.shard.getId()).stream()));
  }

  /** Returns the work that is left, or empty if the cluster is at rest. */
  public Optional<String> unfinished() {
    if (!metadata.state().migrations().isEmpty()) {
      return Optional.of("a migration has not finished");
    }
    return Stream.concat(
            logs().stream().map(ReplicatedLog::unfinished),
            hosts.values().stream().map(Host::unfinished))
        .flatMap(Optional::stream)
        .findFirst();
  }

  /**
   * Checks that the replicas of each shard store the same bytes, and the index entries of their
   * rows. The cluster must be at rest.
   */
  public void compareReplicas() {
    for (Shard shard : metadata.state().shards()) {
      long variants =
          shard.getReplicasList().stream()
              .map(node -> host(node).store().contents(shard.getId()))
              .distinct()
              .count();
      verdict.require(variants == 1, () -> "the replicas of shard " + shard.getId() + " differ");
      shard.getReplicasList().forEach(node -> checkIndexes(shard.getId(), node));
    }
  }

  private void checkIndexes(int shard, String node) {
    try (RowStore.View view = host(node).store().snapshot()) {
      for (Keyspace keyspace : metadata.state().metadata().getKeyspacesList()) {
        new StoredIndexes(view, new ShardKeys(shard), keyspace).check(node, verdict);
      }
    }
  }

  public static String print(MessageOrBuilder message) {
    return TextFormat.printer().emittingSingleLine(true).printToString(message);
  }
}
