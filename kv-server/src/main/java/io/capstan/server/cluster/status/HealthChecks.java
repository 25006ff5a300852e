package io.capstan.server.cluster.status;

import io.capstan.ring.ShardLayout;
import io.capstan.server.eventual.slice.EventualStatus;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.security.NodeCertificates;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.strong.shard.LocalShards;
import io.capstan.server.strong.shard.ShardRestore;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import java.util.List;
import java.util.Optional;

/** The checks of whether a node is ready, and of its Raft groups. Thread-safe. */
public final class HealthChecks {
  private final Node self;
  private final MembershipView view;
  private final LocalShards shards;
  private final ShardRestore restore;
  private final EventualStatus eventual;
  private final RaftHost host;
  private final long metadataLineage;
  private final Optional<NodeCertificates> certificates;
  private final RegionalReadiness regional;
  private volatile boolean stopping;

  public HealthChecks(
      Node self,
      MembershipView view,
      LocalShards shards,
      ShardRestore restore,
      EventualStatus eventual,
      RaftHost host,
      long metadataLineage,
      Optional<NodeCertificates> certificates,
      RegionalReadiness regional) {
    this.self = self;
    this.view = view;
    this.shards = shards;
    this.restore = restore;
    this.eventual = eventual;
    this.host = host;
    this.metadataLineage = metadataLineage;
    this.certificates = certificates;
    this.regional = regional;
  }

  /** Returns the reason why the node is not ready for requests, or empty if it is ready. */
  public Optional<String> notReady() {
    if (!view.get().formed()) {
      return Optional.of("the node has not formed or joined its cluster yet");
    }
    if (host.diskStalls().hasSteppedAside()) {
      return Optional.of(host.diskStalls().refusal());
    }
    return certificates
        .flatMap(NodeCertificates::unusable)
        .or(this::metadataFailure)
        .or(this::metadataLoss)
        .or(this::unacceptableShards)
        .or(this::rejoining)
        .or(eventual::failure)
        .or(eventual::incomplete)
        .or(eventual::notReady)
        .map(CorruptRowException::withoutKey);
  }

  /** Returns why a local STRONG replica cannot serve, even if the node is ready without it. */
  public Optional<String> unavailableShards() {
    return shards.notReady(view.get()).or(() -> restore.notReady(view.get()));
  }

  private Optional<String> unacceptableShards() {
    Optional<String> reason = unavailableShards();
    var state = reason.isEmpty() ? RegionalReadiness.Shards.SERVING : obstacle(view.get());
    return regional.accepts(view.get(), state) ? Optional.empty() : reason;
  }

  private RegionalReadiness.Shards obstacle(ClusterState state) {
    boolean needsSnapshot = restore.notReady(state).isPresent();
    boolean transferFailed =
        needsSnapshot
            && state.shards().stream().anyMatch(shard -> !restore.failure(shard.getId()).isEmpty());
    if (transferFailed || shards.failed() > 0) {
      return RegionalReadiness.Shards.FAILED;
    }
    return needsSnapshot
        ? RegionalReadiness.Shards.RECEIVING_SNAPSHOT
        : RegionalReadiness.Shards.UNAVAILABLE;
  }

  /** Keeps a rolling restart from stopping the next node while a group is one voter short. */
  private Optional<String> rejoining() {
    ClusterState state = view.get();
    String id = self.getId();
    boolean missing =
        state.node(id).filter(Node::getRejoined).isPresent()
            && state.groups().stream()
                .anyMatch(group ->
                    group.getPlannedReplicasList().contains(id)
                        && !group.getReplicasList().contains(id)
                        && group.getReplicasCount() < group.getPlannedReplicasCount());
    return missing
        ? Optional.of("the node has rejoined, and does not have all its replicas back yet")
        : Optional.empty();
  }

  private Optional<String> metadataFailure() {
    return host.group(metadataLineage)
        .filter(group -> !group.running())
        .map(RaftGroup::status)
        .filter(status -> status.failure() != null)
        .map(status -> "the metadata group has failed: " + status.failure());
  }

  private Optional<String> metadataLoss() {
    return host.group(metadataLineage)
        .filter(group -> group.lostEntries().areSuspected())
        .map(RaftGroup::catchUpError)
        .map(loss -> "the metadata group is catching up: " + loss.error().getMessage());
  }

  /** Returns the number of local Raft groups that have failed or cannot be opened. */
  public int failedGroups() {
    return shards.failed() + (metadataFailure().isPresent() ? 1 : 0);
  }

  /** Returns the number of local Raft groups that serve requests and have no known leader. */
  public int leaderlessGroups() {
    ShardLayout layout = view.get().layout();
    List<Long> notServing =
        layout.shards().stream()
            .filter(shard -> !layout.isServing(shard))
            .map(Shard::getLineage)
            .toList();
    return (int)
        host.groups().stream()
            .filter(group -> group.running() && group.hasPeers())
            .filter(group -> !notServing.contains(group.lineage()))
            .filter(group -> group.leaderNodeId().isEmpty())
            .count();
  }

  /** Makes the status report the node as not ready while it drains its requests. */
  public void beginShutdown() {
    stopping = true;
  }

  void addTo(GetNodeStatusResponse.Builder status) {
    Optional<String> notReady = stopping ? Optional.of("the node is stopping") : notReady();
    status
        .setCertificateExpiresMillis(
            certificates.map(own -> own.expiry().toEpochMilli()).orElse(0L))
        .setReady(notReady.isEmpty())
        .setNotReadyBecause(notReady.orElse(""))
        .setDiskStalled(host.diskStalls().isStalled());
  }
}
