package io.capstan.server.strong.shard;

import io.capstan.error.CapstanException;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.FoundingVoters;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.log.ShardSettings;
import io.capstan.server.strong.raft.GroupReplica;
import io.capstan.server.strong.raft.GroupStatus;
import io.capstan.server.strong.raft.host.GroupHost;
import io.capstan.server.strong.raft.host.GroupSpec;
import io.capstan.server.strong.request.PeerFreshness;
import io.capstan.server.strong.request.PeerTerms;
import io.capstan.server.strong.request.StrongShard;
import io.capstan.v1.Shard;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's replicas of STRONG shards. This class opens them according to the placement, looks
 * them up and reports their state.
 *
 * <p>Thread safety: {@link #open} is called by one thread at a time; the other methods are safe for
 * concurrent use.
 */
public final class LocalShards implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LocalShards.class);

  private final String self;
  private final GroupHost host;
  private final ReplicaStates states;
  private final PeerTerms peers;
  private final PeerFreshness leaders;
  private final ShardSettings settings;
  private final ReplicaRuntime runtime;
  private final UnaryOperator<ShardReplica> decorator;
  private final Map<Integer, LocalShard> shards = new ConcurrentSkipListMap<>();
  private final Map<Integer, String> unopened = new ConcurrentHashMap<>();
  private final Map<Long, StrongShard> byLineage = new ConcurrentHashMap<>();
  private volatile Consumer<StrongShard> freshnessListener = shard -> {};

  /**
   * Creates an empty set of shards.
   *
   * @param states the state machines of the groups that the host opens
   * @param decorator wraps a replica before client operations use it
   */
  public LocalShards(
      String self,
      GroupHost host,
      ReplicaStates states,
      PeerTerms peers,
      PeerFreshness leaders,
      ShardSettings settings,
      ReplicaRuntime runtime,
      UnaryOperator<ShardReplica> decorator) {
    this.self = self;
    this.host = host;
    this.states = states;
    this.peers = peers;
    this.leaders = leaders;
    this.settings = settings;
    this.runtime = runtime;
    this.decorator = decorator;
  }

  /** Sets the listener that is called when a replica starts to need freshness probes. */
  public void onFreshnessDemand(Consumer<StrongShard> listener) {
    freshnessListener = listener;
  }

  /**
   * Opens the shards that are placed on this node and not open yet, and reattaches shards whose
   * Raft group the host has reopened. Called periodically, so failures are retried.
   */
  public void open(ClusterState state) {
    unopened
        .keySet()
        .removeIf(id -> state.isRetired(id) || !ClusterState.participates(state.shard(id), self));
    List<Shard> initial = new ArrayList<>();
    for (Shard shard : state.shards()) {
      if (!ClusterState.participates(shard, self) || isOpen(shard)) {
        continue;
      }
      // Initial replicas know the voters from the start; later replicas learn them from the leader.
      if (state.hasMoved(shard.getLineage()) || host.hasLeft(shard.getLineage())) {
        join(state, shard);
      } else {
        initial.add(shard);
      }
    }
    if (!initial.isEmpty()) {
      bootstrap(state, initial);
    }
  }

  /**
   * Stops serving the shard with the given lineage, if any, before its group closes permanently.
   */
  public void leave(long lineage) {
    byLineage.remove(lineage);
    shards.values().stream()
        .filter(local -> local.replica().shard().getLineage() == lineage)
        .findFirst()
        .ifPresent(local -> {
          shards.remove(local.replica().shard().getId());
          local.log().close();
          local.marks().close();
        });
  }

  private boolean isOpen(Shard shard) {
    LocalShard local = shards.get(shard.getId());
    return local != null
        && host.group(shard.getLineage()).filter(local.log().group()::equals).isPresent();
  }

  private static GroupSpec spec(ClusterState state, Shard shard) {
    return new GroupSpec(
        shard.getLineage(),
        FoundingVoters.of(state, shard).stream().map(RaftPeers::voter).toList());
  }

  private void bootstrap(ClusterState state, List<Shard> missing) {
    try {
      Map<GroupSpec, Shard> specs = new LinkedHashMap<>();
      missing.forEach(shard -> specs.put(spec(state, shard), shard));
      Map<GroupSpec, Exception> failures = host.openAll(specs.keySet());
      specs.forEach((spec, shard) ->
          Optional.ofNullable(failures.get(spec))
              .ifPresentOrElse(e -> notOpened(shard, e), () -> serve(state, shard)));
    } catch (RuntimeException e) { // For example, the Raft server is restarting.
      missing.forEach(shard -> notOpened(shard, e));
    }
  }

  private void join(ClusterState state, Shard shard) {
    try {
      var unused = host.openToJoin(shard.getLineage());
      serve(state, shard);
    } catch (IOException | RuntimeException e) {
      notOpened(shard, e);
    }
  }

  private void notOpened(Shard shard, Exception failure) {
    String reason = String.valueOf(failure.getMessage());
    if (!reason.equals(unopened.put(shard.getId(), reason))) {
      LOG.error("Cannot open shard {} on this node; will retry", shard.getId(), failure);
    }
  }

  /** Starts serving a shard whose Raft group is open. */
  private void serve(ClusterState state, Shard shard) {
    try {
      serve(state, shard, host.group(shard.getLineage()).orElseThrow());
      unopened.remove(shard.getId());
    } catch (RuntimeException e) {
      notOpened(shard, e);
    }
  }

  private void serve(ClusterState state, Shard shard, GroupReplica group) {
    ReplicaStates.Components parts = states.components(shard.getId());
    StrongShard log =
        StrongShard.start(group, peers, leaders, state.clusterId(), settings, runtime);
    log.onFreshnessDemand(() -> freshnessListener.accept(log));
    byLineage.put(shard.getLineage(), log);
    LocalShard before =
        shards.put(
            shard.getId(),
            new LocalShard(
                decorator.apply(new ShardReplica(shard, log, parts.rows())),
                log,
                parts.applier(),
                parts.marks(),
                ConcurrentHashMap.newKeySet(),
                new AtomicBoolean()));
    if (before != null) {
      before.log().close();
      before.marks().close();
    }
  }

  /** Returns a live view of the open shards, ordered by ID. Callers must not modify it. */
  Map<Integer, LocalShard> byId() {
    return shards;
  }

  public @Nullable ShardReplica replica(int shard) {
    LocalShard local = shards.get(shard);
    return local == null ? null : local.replica();
  }

  public Optional<LocalShard> find(int shard) {
    return Optional.ofNullable(shards.get(shard));
  }

  public Optional<StrongShard> log(int shard) {
    return find(shard).map(LocalShard::log);
  }

  public Optional<StrongShard> byLineage(long lineage) {
    return Optional.ofNullable(byLineage.get(lineage));
  }

  public Collection<StrongShard> logs() {
    return List.copyOf(byLineage.values());
  }

  /**
   * Returns the shard's leader as known to the local replica, or an empty string if the leader is
   * unknown or there is no local replica.
   */
  public String leader(int shard) {
    LocalShard local = shards.get(shard);
    return local == null ? "" : local.log().group().leaderNodeId();
  }

  public Map<Integer, GroupStatus> statuses() {
    Map<Integer, GroupStatus> statuses = new ConcurrentSkipListMap<>();
    shards.forEach((id, local) -> statuses.put(id, local.status()));
    return statuses;
  }

  /** Returns the number of writes waiting for a log entry, over all shards. */
  public int queued() {
    return logs().stream().mapToInt(log -> log.batcher().queued()).sum();
  }

  public int led() {
    return count(status -> status.leader());
  }

  /** Returns the number of replicas that have failed or cannot be opened. */
  public int failed() {
    return count(status -> status.failure() != null) + unopened.size();
  }

  private int count(Predicate<GroupStatus> wanted) {
    return (int) statuses().values().stream().filter(wanted).count();
  }

  /** Returns the total size of all shard logs on disk. */
  public long logBytes() {
    return statuses().values().stream().mapToLong(GroupStatus::logBytes).sum();
  }

  /** Returns the largest number of committed but unapplied entries in any local shard. */
  public long appliedLag() {
    return statuses().values().stream()
        .mapToLong(status -> Math.max(0, status.committed() - status.applied().index()))
        .max()
        .orElse(0);
  }

  /** Returns why a shard placed on this node cannot serve requests, or empty if all can. */
  public Optional<String> notReady(ClusterState state) {
    for (Shard shard : state.shards()) {
      if (!shard.getReplicasList().contains(self) || !state.layout().isServing(shard)) {
        continue;
      }
      LocalShard local = shards.get(shard.getId());
      if (local == null) {
        String reason = unopened.get(shard.getId());
        return Optional.of(
            "shard "
                + shard.getId()
                + (reason == null ? " is still opening" : " cannot be opened: " + reason));
      }
      Optional<String> reason = notReady(local.log().group());
      if (reason.isPresent()) {
        return Optional.of("shard " + shard.getId() + " " + reason.get());
      }
    }
    return Optional.empty();
  }

  /** Returns why an open replica cannot serve, or empty if it can. */
  static Optional<String> notReady(GroupReplica group) {
    String leader = group.leaderNodeId(); // empty unless the replica is running
    boolean led = leader.equals(group.nodeId()) ? group.leads() : !leader.isEmpty();
    String failure = led ? null : group.status().failure(); // reads the log's size from disk
    if (failure != null) {
      return Optional.of("has failed: " + failure);
    }
    CapstanException behind = group.catchUpError();
    if (behind == null) {
      return led ? Optional.empty() : Optional.of("has no leader yet");
    }
    return Optional.of(
        (led ? "is catching up: " : "has no leader yet: ") + behind.error().getMessage());
  }

  /** Returns the time of the shard clock, in milliseconds since the epoch. */
  public long clockMillis() {
    return runtime.shardClock().millis();
  }

  /** Returns how far a shard's time is ahead of the clock, or 0 if it is not or is not local. */
  public long timeAheadMillis(int shard) {
    LocalShard local = shards.get(shard);
    return local == null ? 0 : local.applier().timeAheadMillis(clockMillis());
  }

  /** Returns the largest {@link #timeAheadMillis} of all shards, in seconds. */
  public double timeAheadSeconds() {
    return shards.keySet().stream().mapToLong(this::timeAheadMillis).max().orElse(0) / 1000.0;
  }

  /** Rejects all queued writes. The Raft groups are closed by their host. */
  @Override
  public void close() {
    shards.values().forEach(local -> local.log().close());
  }
}
