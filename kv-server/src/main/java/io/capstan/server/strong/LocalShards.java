package io.capstan.server.strong;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.DropKeyspace;
import io.capstan.log.v1.Mark;
import io.capstan.runtime.Ticker;
import io.capstan.server.coordinator.ShardReplica;
import io.capstan.server.membership.ClusterState;
import io.capstan.server.membership.MembershipView;
import io.capstan.server.replication.ReplicaRuntime;
import io.capstan.server.replication.ShardSettings;
import io.capstan.server.replication.log.PeerTerms;
import io.capstan.server.replication.log.StrongShard;
import io.capstan.server.replication.ratis.GroupStatus;
import io.capstan.server.replication.ratis.RaftGroup;
import io.capstan.server.replication.ratis.host.GroupSpec;
import io.capstan.server.replication.ratis.host.RaftHost;
import io.capstan.server.replication.ratis.transport.RaftPeerSpec;
import io.capstan.server.replication.rows.Digest;
import io.capstan.server.replication.rows.DigestMarks;
import io.capstan.server.replication.rows.ShardApplier;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardDigest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's replicas of STRONG shards, opened according to the placement.
 *
 * <p>Thread safety: {@link #open} is called by one thread at a time; the other methods are safe for
 * concurrent use.
 */
public final class LocalShards implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LocalShards.class);
  private static final Duration HOUSEKEEPING_DEADLINE = Duration.ofSeconds(10);

  /** Maximum number of keyspace drops in flight for one shard. */
  private static final int DROPS_MAX = 16;

  /**
   * A local replica and its state machine.
   *
   * @param dropping the keyspaces whose drop command is in flight
   * @param ticking whether a tick is in flight
   */
  private record Local(
      ShardReplica replica,
      StrongShard log,
      ShardApplier applier,
      DigestMarks marks,
      Set<Integer> dropping,
      AtomicBoolean ticking) {
    GroupStatus status() {
      return log.status();
    }
  }

  private final String self;
  private final RaftHost host;
  private final ReplicaStates states;
  private final PeerTerms peers;
  private final ShardSettings settings;
  private final ReplicaRuntime runtime;
  private final UnaryOperator<ShardReplica> served;
  private final Ticker ticker;
  private final Map<Integer, Local> shards = new ConcurrentSkipListMap<>();
  private final Map<Integer, String> unopened = new ConcurrentHashMap<>();
  private final Map<Long, StrongShard> byLineage = new ConcurrentHashMap<>();

  /**
   * Creates an empty set of shards.
   *
   * @param states the state machines of the groups that the host opens
   * @param served wraps a replica before client operations use it
   */
  public LocalShards(
      String self,
      RaftHost host,
      ReplicaStates states,
      PeerTerms peers,
      ShardSettings settings,
      ReplicaRuntime runtime,
      UnaryOperator<ShardReplica> served) {
    this.self = self;
    this.host = host;
    this.states = states;
    this.peers = peers;
    this.settings = settings;
    this.runtime = runtime;
    this.served = served;
    this.ticker = runtime.ticker();
  }

  /**
   * Opens the shards that are placed on this node and not open yet, and reattaches shards whose
   * Raft group the host has reopened. Called periodically, so failures are retried.
   */
  public void open(ClusterState state) {
    List<Shard> founded = new ArrayList<>();
    for (Shard shard : state.shards()) {
      if (!ClusterState.takesPart(shard, self) || isOpen(shard)) {
        continue;
      }
      // Initial replicas know the voters from the start; later replicas learn them from the leader.
      if (state.hasMoved(shard.getLineage()) || host.hasLeft(shard.getLineage())) {
        join(state, shard);
      } else {
        founded.add(shard);
      }
    }
    if (!founded.isEmpty()) {
      found(state, founded);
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
        .ifPresent(
            local -> {
              shards.remove(local.replica().shard().getId());
              local.log().close();
              local.marks().close();
            });
  }

  private boolean isOpen(Shard shard) {
    Local local = shards.get(shard.getId());
    return local != null
        && host.group(shard.getLineage()).filter(local.log().group()::equals).isPresent();
  }

  private static GroupSpec spec(ClusterState state, Shard shard) {
    return new GroupSpec(
        shard.getLineage(),
        shard.getReplicasList().stream().map(id -> voter(state.node(id).orElseThrow())).toList());
  }

  private void found(ClusterState state, List<Shard> missing) {
    try {
      Map<GroupSpec, Shard> specs = new LinkedHashMap<>();
      missing.forEach(shard -> specs.put(spec(state, shard), shard));
      Map<GroupSpec, Exception> failures = host.openAll(specs.keySet());
      specs.forEach(
          (spec, shard) ->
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

  private void serve(ClusterState state, Shard shard, RaftGroup group) {
    ReplicaStates.Parts parts = states.parts(shard.getId());
    StrongShard log = StrongShard.start(group, peers, state.clusterId(), settings, runtime);
    byLineage.put(shard.getLineage(), log);
    Local before =
        shards.put(
            shard.getId(),
            new Local(
                served.apply(new ShardReplica(shard, log, parts.rows())),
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

  public static RaftPeerSpec voter(Node node) {
    return new RaftPeerSpec(node.getId(), node.getIncarnation(), node.getRaftAddress());
  }

  /** Returns a voter's current Raft address, or empty if the voter is not a member. */
  public static Optional<String> raftAddress(MembershipView view, String peerId) {
    return view.members().stream()
        .filter(node -> (node.getId() + "." + node.getIncarnation()).equals(peerId))
        .map(Node::getRaftAddress)
        .findFirst();
  }

  /** Returns the local replica of a shard, or null if none is open. */
  public @Nullable ShardReplica replica(int shard) {
    Local local = shards.get(shard);
    return local == null ? null : local.replica();
  }

  /** Returns the log of a shard's local replica, or empty if none is open. */
  public Optional<StrongShard> log(int shard) {
    return Optional.ofNullable(shards.get(shard)).map(Local::log);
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
    Local local = shards.get(shard);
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

  /** Returns the number of shards that this node leads. */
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
      if (!shard.getReplicasList().contains(self)) {
        continue;
      }
      Local local = shards.get(shard.getId());
      if (local == null) {
        String reason = unopened.get(shard.getId());
        return Optional.of(
            "shard "
                + shard.getId()
                + (reason == null ? " is still opening" : " cannot be opened: " + reason));
      }
      GroupStatus status = local.status();
      if (status.failure() != null) {
        return Optional.of("shard " + shard.getId() + " has failed: " + status.failure());
      }
      if (status.leaderNodeId().isEmpty() || (status.leader() && !status.ready())) {
        return Optional.of("shard " + shard.getId() + " has no leader yet");
      }
    }
    return Optional.empty();
  }

  /**
   * Returns one future per local shard, in shard order, for the digest taken at the mark with the
   * given nonce. Cancel futures that are no longer needed: each shard allows only a few pending
   * digests.
   */
  public List<CompletableFuture<ShardDigest>> digest(long nonce) {
    List<CompletableFuture<ShardDigest>> digests = new ArrayList<>();
    shards.forEach((id, local) -> digests.add(toShardDigest(id, local.marks().arm(nonce))));
    return digests;
  }

  /**
   * Converts a pending digest to its response form. Canceling the result also cancels the digest
   * and frees its slot.
   */
  private static CompletableFuture<ShardDigest> toShardDigest(
      int shard, CompletableFuture<Digest> armed) {
    CompletableFuture<ShardDigest> told =
        armed.thenApply(
            digest ->
                ShardDigest.newBuilder()
                    .setShard(shard)
                    .setLogIndex(digest.position().index())
                    .setRows(digest.rows())
                    .setSha256(digest.sha256())
                    .build());
    var unused = told.whenComplete((digest, failure) -> armed.cancel(false));
    return told;
  }

  /** Returns the local replica's digest at the latest consistency check mark. */
  Optional<DigestMarks.Compared> compared(int shard) {
    Local local = shards.get(shard);
    return local == null ? Optional.empty() : local.marks().compared();
  }

  /**
   * Writes a mark at which all replicas of the shard compute a digest. Does nothing unless this
   * node leads the shard.
   */
  void compare(int shard, long nonce) {
    Local local = shards.get(shard);
    if (local != null && local.log().group().leads()) {
      Mark mark = Mark.newBuilder().setNonce(nonce).setCompared(true).build();
      var unused = local.log().write(Command.newBuilder().setMark(mark).build(), deadline());
    }
  }

  /** Writes a mark in every shard that this node leads, and returns the IDs of those shards. */
  public CompletionStage<List<Integer>> mark(long nonce) {
    Command mark = Command.newBuilder().setMark(Mark.newBuilder().setNonce(nonce)).build();
    List<Integer> led = new ArrayList<>();
    List<CompletableFuture<?>> written = new ArrayList<>();
    shards.forEach(
        (id, local) -> {
          if (local.log().group().leads()) {
            led.add(id);
            written.add(local.log().write(mark, deadline()).toCompletableFuture());
          }
        });
    return CompletableFuture.allOf(written.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> led);
  }

  /**
   * Writes a command that makes the current time permanent to each of the given shards that this
   * node leads, and returns the shards in which the write succeeded.
   *
   * @throws CapstanException UNAVAILABLE while the clocks disagree
   */
  public CompletionStage<List<Integer>> writeWhereLeading(
      Collection<Integer> wanted, Command command) {
    if (!runtime.shardClock().isConfirmed()) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "the nodes' clocks do not agree; correct them, or start the nodes that are down");
    }
    List<Integer> done = new CopyOnWriteArrayList<>();
    List<CompletableFuture<?>> writes = new ArrayList<>();
    shards.forEach(
        (id, local) -> {
          if (wanted.contains(id) && local.log().group().leads()) {
            writes.add(
                local
                    .log()
                    .write(command, deadline())
                    .handle((written, failure) -> failure == null && done.add(id))
                    .toCompletableFuture());
          }
        });
    return CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new))
        .thenApply(ended -> done);
  }

  /** Returns the time of the shard clock, in milliseconds since the epoch. */
  public long clockMillis() {
    return runtime.shardClock().millis();
  }

  /**
   * Returns how far a shard's time is ahead of the clock, or 0 if it is not ahead or has no local
   * replica.
   */
  public long timeAheadMillis(int shard) {
    Local local = shards.get(shard);
    return local == null ? 0 : local.applier().timeAheadMillis(clockMillis());
  }

  /** Returns the largest {@link #timeAheadMillis} of all shards, in seconds. */
  public double timeAheadSeconds() {
    return shards.keySet().stream().mapToLong(this::timeAheadMillis).max().orElse(0) / 1000.0;
  }

  /**
   * Writes any missing keyspace drops to the log of every shard that this node leads (protocols.md
   * R8). Called periodically by one thread; skipped or failed drops are retried on a later call.
   */
  public void replicateDrops(ClusterState state) {
    shards.forEach(
        (id, local) -> {
          if (local.log().group().leads()) {
            replicateDrops(id, local, state.metadata().getDroppedList());
          }
        });
  }

  private void replicateDrops(int shard, Local local, List<Integer> incarnations) {
    ShardApplier applier = local.applier();
    for (int incarnation : incarnations) {
      if (local.dropping().size() >= DROPS_MAX) {
        return;
      }
      if (!applier.hasDropped(incarnation) && local.dropping().add(incarnation)) {
        drop(shard, local, incarnation);
      }
    }
  }

  private void drop(int shard, Local local, int incarnation) {
    Command drop =
        Command.newBuilder()
            .setKeyspaceIncarnation(incarnation)
            .setDropKeyspace(DropKeyspace.getDefaultInstance())
            .build();
    var unused =
        local
            .log()
            .write(drop, deadline())
            .whenComplete(
                (written, failure) -> {
                  local.dropping().remove(incarnation);
                  if (failure != null) {
                    LOG.info(
                        "Shard {} has not dropped keyspace {} yet; will retry",
                        shard,
                        incarnation,
                        failure);
                  }
                });
  }

  /**
   * Writes a tick to each shard that this node leads if a row may have expired and no other entry
   * has advanced shard time (protocols.md R9). Called periodically by one thread. Each shard has at
   * most one tick in flight.
   */
  public void tick() {
    long now = clockMillis();
    shards.forEach(
        (id, local) -> {
          if (local.applier().expiryDue(now)
              && local.log().group().leads()
              && local.ticking().compareAndSet(false, true)) {
            var unused =
                local
                    .log()
                    .tick(deadline())
                    .whenComplete((position, failure) -> local.ticking().set(false));
          }
        });
  }

  private long deadline() {
    return ticker.nanos() + HOUSEKEEPING_DEADLINE.toNanos();
  }

  /** Rejects all queued writes. The Raft groups are closed by their host. */
  @Override
  public void close() {
    shards.values().forEach(local -> local.log().close());
  }
}
