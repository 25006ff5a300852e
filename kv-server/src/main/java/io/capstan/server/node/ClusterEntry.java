package io.capstan.server.node;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Bootstrap;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Sweeper;
import io.capstan.server.config.ClusterConfig;
import io.capstan.server.config.HostPort;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.ExistingClusterCheck;
import io.capstan.server.metadata.Formation;
import io.capstan.server.metadata.Joining;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataFollower;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.metadata.Topology;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.host.GroupSpec;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.strong.shard.RaftPeers;
import io.capstan.server.strong.shard.ReplicaStates;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.Node;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The startup procedure that makes a node part of its cluster and keeps its metadata current. The
 * node bootstraps the cluster with the other initial nodes, joins an existing cluster, or restores
 * its membership from disk.
 *
 * <p>Thread safety: {@link #start} is called once; all later blocking work runs on {@code
 * background}.
 */
final class ClusterEntry {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterEntry.class);
  private static final long BOOTSTRAP_MILLIS = 50;
  private static final long POLL_MILLIS = 500;

  /** The interval while requests with a stale epoch are rejected, or a move waits for this node. */
  private static final long MOVING_POLL_MILLIS = 100;

  private final ClusterConfig config;
  private final Node self;
  private final RaftHost host;
  private final ReplicaStates states;
  private final MembershipView view;
  private final MetadataGroup metadata;
  private final MetadataFollower follower;
  private final Runnable rowsLost;
  private final PeerClient peers;
  private final ScheduledExecutorService scheduler;
  private final Executor background;

  /** Creates the procedure. {@code rowsLost} durably records that acknowledged rows were lost. */
  ClusterEntry(
      ClusterConfig config,
      Node self,
      RaftHost host,
      ReplicaStates states,
      MembershipView view,
      MetadataGroup metadata,
      MetadataFollower follower,
      Runnable rowsLost,
      PeerClient peers,
      ScheduledExecutorService scheduler,
      Executor background) {
    this.config = config;
    this.self = self;
    this.host = host;
    this.states = states;
    this.view = view;
    this.metadata = metadata;
    this.follower = follower;
    this.rowsLost = rowsLost;
    this.peers = peers;
    this.scheduler = scheduler;
    this.background = background;
  }

  /**
   * Starts forming or joining the cluster. The Raft host must be running.
   *
   * @return a stage that completes once the node is a member or has started to become one, and
   *     fails if the cluster rejects the node
   */
  CompletionStage<?> start() {
    metadata.open(new Replica());
    metadata.setListener(follower::adopt);
    follower.restore();
    follow();
    Futures.reportFailure(view.reached(1).thenAccept(this::warnOfOtherRegion));
    ClusterState state = view.get();
    if (state.node(self.getId()).isPresent()) {
      return CompletableFuture.completedFuture(null);
    }
    if (state.formed()) {
      List<String> members = state.nodes().stream().map(Node::getAddress).toList();
      return join(config.joinSeeds().isEmpty() ? () -> members : this::seeds);
    }
    return (config.mayBootstrap(self.getId()) ? form() : join(this::seeds))
        .exceptionallyComposeAsync(this::rejoin, background);
  }

  /**
   * Returns a check of whether the local metadata log may still contain unapplied membership
   * commands from before the restart. Must be called before {@link #start}, which can create the
   * group.
   */
  BooleanSupplier recovering() {
    boolean wasMember = replica().filter(RaftGroup::hasPeers).isPresent();
    return () -> wasMember && replica().filter(RaftGroup::hasUnreadCommands).isPresent();
  }

  private void warnOfOtherRegion(ClusterState state) {
    String known = state.node(self.getId()).orElse(self).getRegion();
    if (!self.getRegion().isEmpty() && !self.getRegion().equals(known)) {
      LOG.warn(
          "The setting region={} is ignored, because the cluster knows this node {}; to change that, run kv admin node region {} {}",
          self.getRegion(),
          known.isEmpty() ? "without a region" : "in " + known,
          self.getId(),
          self.getRegion());
    }
  }

  static CapstanException removed(String self) {
    return CapstanException.of(
        Failure.INVALID_ARGUMENT,
        "node '%s' was removed from the cluster; if restarted, it joins as a new node without data"
            .formatted(self));
  }

  /** The log of the local metadata replica, looked up per call because it can reopen or move. */
  private final class Replica implements MetadataGroup.Log {
    @Override
    public CompletionStage<Object> submit(byte[] entry) {
      return replica()
          .filter(RaftGroup::running)
          .map(group -> group.submit(entry))
          .orElseGet(() ->
              CompletableFuture.failedFuture(
                  CapstanException.of(
                      Failure.NOT_A_REPLICA,
                      "this node has no running replica of the metadata group")));
    }

    @Override
    public String leader() {
      return replica().map(RaftGroup::leaderNodeId).orElse("");
    }
  }

  private Optional<RaftGroup> replica() {
    return host.group(states.metadataLineage());
  }

  /** Returns the configured initial members, with only their ID and address set. */
  static List<Node> first(ClusterConfig config) {
    return config.initialNodes().stream()
        .map(node ->
            Node.newBuilder().setId(node.id()).setAddress(node.address().toString()).build())
        .toList();
  }

  private CompletionStage<Void> form() {
    Formation formation = new Formation(self, first(config), peers, scheduler);
    return config
        .discovery()
        .map(this::ruleOutExistingCluster)
        .orElseGet(() -> CompletableFuture.completedFuture(null))
        .thenCompose(none -> formation.run())
        .thenAcceptAsync(first -> formed(first, formation.format()), background)
        .exceptionallyCompose(this::joinExistingCluster);
  }

  /**
   * Asks the initial nodes, and then all discovered ones. The initial nodes' answers are discarded,
   * because a disk may be replaced during the wait for the others.
   */
  private CompletionStage<Void> ruleOutExistingCluster(HostPort name) {
    var discovered =
        new ExistingClusterCheck(self, () -> Seeds.resolve(name), peers, scheduler, background);
    return new Formation(self, first(config), peers, scheduler)
        .run()
        .thenCompose(first -> discovered.run());
  }

  private List<String> seeds() {
    return Seeds.of(config, self.getId());
  }

  /**
   * Joins a cluster that exists without this initial node. With a shared configuration, the
   * operator cannot switch a single node to {@code join}.
   */
  private CompletionStage<Void> joinExistingCluster(Throwable thrown) {
    boolean notAMember = CapstanException.from(thrown).failure() == Failure.INVALID_ARGUMENT;
    return notAMember && config.discovery().isPresent()
        ? join(this::seeds)
        : CompletableFuture.failedFuture(thrown);
  }

  private void formed(List<Node> first, int format) {
    List<Node> holders = first.subList(0, MetadataGroup.replicas(first.size()));
    if (holders.stream().noneMatch(node -> node.getId().equals(self.getId()))) {
      LOG.info("Forming the cluster; the metadata replicas are on {}", ids(holders));
      view.introduce(holders);
      return;
    }
    try {
      var unused =
          host.open(
              new GroupSpec(
                  states.metadataLineage(), holders.stream().map(RaftPeers::voter).toList()));
    } catch (IOException e) {
      throw new UncheckedIOException("the metadata group cannot be opened", e);
    }
    bootstrap(
        MetadataCommand.newBuilder()
            .setBootstrap(
                Bootstrap.newBuilder()
                    .setClusterId(config.clusterId())
                    .addAllNodes(first.stream().map(node -> Topology.asOf(format, node)).toList())
                    .setFormat(format)
                    .setStrongShards(config.strongShards())
                    .setReplication(config.replication()))
            .build());
  }

  /**
   * Proposes the bootstrap command until the cluster has formed. Every metadata replica proposes,
   * and the first command in the log wins.
   */
  private void bootstrap(MetadataCommand command) {
    if (view.get().formed()) {
      return;
    }
    Futures.onCompletion(
        metadata.proposeHere(command),
        (done, failure) -> {
          if (failure != null) {
            LOG.debug("Bootstrap proposal failed; retrying until the cluster has formed", failure);
          }
          bootstrapLater(command);
        });
  }

  private void bootstrapLater(MetadataCommand command) {
    if (!scheduler.isShutdown()) {
      var unused =
          scheduler.schedule(
              () -> background.execute(() -> bootstrap(command)),
              BOOTSTRAP_MILLIS,
              TimeUnit.MILLISECONDS);
    }
  }

  /** Joins as a spare once a seed responds. A removed node also comes back this way. */
  private CompletionStage<Void> join(Supplier<List<String>> seeds) {
    return new Joining(config.clusterId(), self, peers)
        .runUntilReached(seeds, scheduler, background)
        .thenAcceptAsync(this::joined, background);
  }

  /** Rejoins if the cluster knows this node's ID with another disk. */
  private CompletionStage<Void> rejoin(Throwable thrown) {
    Failure failure = CapstanException.from(thrown).failure();
    List<String> seeds = config.seedsFor(self.getId());
    Joining rejoining = new Joining(config.clusterId(), self, peers).asRejoin(config.rejoin());
    if (failure == Failure.DISK_REPLACED) {
      LOG.warn(
          "The cluster knows this node with another disk; rejoining requires a majority of the members");
      return rejoining
          .runUntilReached(this::seeds, scheduler, background)
          .thenAcceptAsync(this::joined, background);
    }
    // A known ID at a different address is probably a configuration mistake, so try only once.
    return failure == Failure.NODE_ID_TAKEN && !seeds.isEmpty()
        ? rejoining
            .run(seeds)
            .exceptionallyCompose(refused -> CompletableFuture.failedFuture(thrown))
            .thenAcceptAsync(this::joined, background)
        : CompletableFuture.failedFuture(thrown);
  }

  private void joined(List<Node> members) {
    if (!view.get().formed() && Joining.hasRejoined(members, self)) {
      LOG.warn(
          "This node has rejoined with an empty disk and will fetch its data from the other nodes");
      rowsLost.run(); // Must come first: the node starts serving as soon as it knows the cluster.
    }
    view.introduce(members);
  }

  /** Schedules polling of peers for the metadata while no local replica supplies it. */
  private void follow() {
    var unused =
        scheduler.scheduleWithFixedDelay(this::poll, 0, POLL_MILLIS, TimeUnit.MILLISECONDS);
    Sweeper whileMoving = new Sweeper(scheduler, MOVING_POLL_MILLIS, this::isMoving, this::poll);
    view.listen(state -> whileMoving.soon());
  }

  /** Returns true if any slice is moving, or if a replica is moving to this node. */
  private boolean isMoving() {
    ClusterState state = view.get();
    return state.slicesAreMoving()
        || state.groups().stream()
            .anyMatch(group ->
                group.getPlannedReplicasList().contains(self.getId())
                    && !group.getReplicasList().contains(self.getId()));
  }

  private void poll() {
    // A replica without a leader may have been replaced while this node was down.
    boolean replicaIsCurrent =
        replica()
            .filter(group -> !group.leaderNodeId().isEmpty() && group.hasAppliedItsLog())
            .isPresent();
    if (!replicaIsCurrent) {
      background.execute(follower::poll);
    }
  }

  private static List<String> ids(List<Node> nodes) {
    return nodes.stream().map(Node::getId).toList();
  }
}
