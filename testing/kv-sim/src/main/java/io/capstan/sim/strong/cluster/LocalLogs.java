package io.capstan.sim.strong.cluster;

import static java.util.Objects.requireNonNull;

import io.capstan.server.log.LogAppliers;
import io.capstan.server.strong.raft.GroupReplica;
import io.capstan.server.strong.raft.host.GroupHost;
import io.capstan.server.strong.raft.host.GroupSpec;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The open log replicas of one process. */
final class LocalLogs implements GroupHost {
  private final Server server;
  private final StrongCluster cluster;
  private final Map<Long, LogReplica> replicas = new LinkedHashMap<>();
  private @Nullable LogAppliers appliers;

  LocalLogs(Server server, StrongCluster cluster) {
    this.server = server;
    this.cluster = cluster;
  }

  GroupHost applyingWith(LogAppliers stateMachines) {
    appliers = stateMachines;
    return this;
  }

  @Override
  public Optional<LogReplica> group(long lineage) {
    return Optional.ofNullable(replicas.get(lineage));
  }

  @Override
  public Map<GroupSpec, Exception> openAll(Collection<GroupSpec> specs) {
    specs.forEach(spec -> openToJoin(spec.lineage()));
    return Map.of();
  }

  @Override
  public GroupReplica openToJoin(long lineage) {
    return replicas.computeIfAbsent(
        lineage,
        unused -> cluster.log(lineage).open(server, requireNonNull(appliers).open(lineage)));
  }

  @Override
  public boolean hasLeft(long lineage) {
    return false;
  }

  /** Closes the replicas of removed shards, and deletes their rows. */
  void leaveRetired() {
    for (LogReplica replica : List.copyOf(replicas.values())) {
      int shard = cluster.log(replica.lineage()).shard.getId();
      if (server.view.get().isRetired(shard)) {

        replicas.remove(replica.lineage());
        replica.close();
        server.node.remove(shard, replica.lineage());
      }
    }
  }
}
