package io.capstan.server.cluster.placement;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.ReportVoters;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.metadata.VoterSteps;
import io.capstan.server.strong.raft.Leadership;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.server.strong.shard.RaftPeers;
import io.capstan.v1.Shard;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The driver of membership changes for the Raft groups that this node leads
 * (protocols/membership.md R16). It reports the current voters to the metadata group and
 * reconfigures the group toward the voters named in the response.
 *
 * <p>The next leader resumes an unfinished move, so moves survive crashes. A node receives at most
 * one replica at a time. Thread-safe.
 */
public final class GroupMoves {
  private static final Logger LOG = LoggerFactory.getLogger(GroupMoves.class);

  /** Maximum time that a group waits for earlier groups that leave the same node. */
  private static final Duration SOURCE_WAIT_MAX = Duration.ofSeconds(30);

  /**
   * Maximum time that a group waits for earlier groups that have the same destination but have not
   * started moving. It exceeds the wait for a source node, so that groups delayed by a source still
   * start in order.
   */
  private static final Duration RECEIVER_WAIT_MAX = SOURCE_WAIT_MAX.multipliedBy(2);

  private static final Duration COMMIT_PROPAGATION_MAX = Duration.ofMillis(200);
  private static final Duration FAILURE_DETECTION_MAX = Duration.ofSeconds(5);
  private static final Duration COMMIT_POLL = Duration.ofMillis(10);

  private final String self;
  private final RaftHost host;
  private final MembershipView view;
  private final MetadataGroup metadata;
  private final Ticker ticker;
  private final Executor blocking;
  private final AtomicLong reports = new AtomicLong();

  /** The groups with a report or configuration change in flight on this node. */
  private final Set<Long> busy = ConcurrentHashMap.newKeySet();

  /** The groups whose voters have just changed, and whose next step is due immediately. */
  private final Set<Long> stepped = ConcurrentHashMap.newKeySet();

  /** The time at which each group started waiting for other groups' moves, by lineage. */
  private final Map<Long, Long> waitingSince = new ConcurrentHashMap<>();

  /** The reason why each group's last move attempt failed, by lineage. */
  private final Map<Long, String> obstacles = new ConcurrentHashMap<>();

  /** Creates the driver. It may block {@code blocking} for seconds. */
  public GroupMoves(
      String self,
      RaftHost host,
      MembershipView view,
      MetadataGroup metadata,
      Ticker ticker,
      Executor blocking) {
    this.self = self;
    this.host = host;
    this.view = view;
    this.metadata = metadata;
    this.ticker = ticker;
    this.blocking = blocking;
  }

  /** Starts the steps that are due. Called periodically; never blocks. */
  public void run() {
    ClusterState state = view.get();
    if (!state.formed()) {
      return;
    }
    waitingSince.keySet().removeIf(lineage -> state.findGroup(lineage).isEmpty());
    obstacles.keySet().removeIf(lineage -> state.findGroup(lineage).isEmpty());
    for (Shard group : state.groups()) {
      boolean due = group.getNextReplicasCount() > 0 || canStart(state, group);
      Optional<RaftGroup> led = host.group(group.getLineage()).filter(RaftGroup::leads);
      if (due && led.isPresent() && busy.add(group.getLineage())) {
        blocking.execute(() -> move(group));
      } else if (busy.contains(group.getLineage())) {
        led.ifPresent(
            leader -> leader.voters().superviseNewcomer(peerIds(state, target(group))::contains));
      }
    }
  }

  /**
   * Returns true if the group's move may start. Groups with the same source or destination node
   * move in metadata order, so that their leaders agree on the order. A stalled group delays the
   * others only for a bounded time.
   */
  private boolean canStart(ClusterState state, Shard group) {
    Set<String> newcomers = newcomers(group);
    if (group.getPlannedReplicasCount() == 0 || isReceiving(state, newcomers)) {
      waitingSince.remove(group.getLineage());
      return false;
    }
    long now = ticker.nanos();
    long since = waitingSince.computeIfAbsent(group.getLineage(), lineage -> now);
    return hasWaitedEnough(state.groups(), group, Duration.ofNanos(now - since));
  }

  /** Returns true if the group no longer has to wait for the groups before it. */
  static boolean hasWaitedEnough(List<Shard> groups, Shard group, Duration waited) {
    return (isFirst(groups, group, GroupMoves::sources) || waited.compareTo(SOURCE_WAIT_MAX) > 0)
        && (isFirst(groups, group, GroupMoves::newcomers)
            || waited.compareTo(RECEIVER_WAIT_MAX) > 0);
  }

  private static boolean isFirst(
      List<Shard> groups, Shard group, Function<Shard, Set<String>> nodes) {
    return groups.stream()
        .takeWhile(other -> other.getLineage() != group.getLineage())
        .allMatch(other -> Collections.disjoint(nodes.apply(other), nodes.apply(group)));
  }

  /** Returns the nodes that lose their replica under the plan. */
  private static Set<String> sources(Shard group) {
    Set<String> sources = new HashSet<>(group.getReplicasList());
    sources.removeAll(group.getPlannedReplicasList());
    return group.getPlannedReplicasCount() == 0 ? Set.of() : sources;
  }

  /** Returns true if any of the nodes is currently receiving a replica of any group. */
  private static boolean isReceiving(ClusterState state, Set<String> nodes) {
    return state.groups().stream()
        .anyMatch(group ->
            group.getNextReplicasList().stream()
                .anyMatch(node -> nodes.contains(node) && !group.getReplicasList().contains(node)));
  }

  /** Returns the nodes that gain a replica under the plan. */
  private static Set<String> newcomers(Shard group) {
    Set<String> newcomers = new HashSet<>(group.getPlannedReplicasList());
    newcomers.removeAll(group.getReplicasList());
    return newcomers;
  }

  private void move(Shard group) {
    CompletionStage<Void> moved;
    try {
      moved = step(group);
    } catch (RuntimeException e) {
      moved = CompletableFuture.failedFuture(e);
    }
    Futures.onCompletion(
        moved,
        (done, failure) -> {
          busy.remove(group.getLineage());
          if (stepped.remove(group.getLineage())) {
            blocking.execute(this::run);
          }
          if (failure == null || view.get().findGroup(group.getLineage()).isEmpty()) {
            obstacles.remove(group.getLineage());
            return;
          }
          String obstacle = CapstanException.from(failure).toString();
          if (!obstacle.equals(obstacles.put(group.getLineage(), obstacle))) {
            LOG.info("Retrying the move of {}: {}", view.get().nameOf(group), obstacle);
          }
        });
  }

  private CompletionStage<Void> step(Shard group) {
    RaftGroup replica = host.group(group.getLineage()).orElseThrow();
    Leadership leadership = replica.leadership();
    if (!leadership.previous().isEmpty()) {
      // Ratis is still completing a configuration change.
      return CompletableFuture.completedFuture(null);
    }
    List<String> voters = leadership.current().stream().sorted().toList();
    List<String> planned = peerIds(view.get(), target(group));
    if (dependsOnLeavers(voters.size(), planned.size())) {
      detectFailures(replica);
    }
    // Followers learn of a commit a moment after the leader does.
    var unused =
        new Poll(ticker, COMMIT_POLL)
            .until(
                view.plusRoundTrips(COMMIT_PROPAGATION_MAX, 2),
                () -> lagging(replica, voters, planned).isEmpty());
    requireStayingVoters(replica, voters, planned);
    // Clients look for the leader among the reported replicas, so a new voter is reported first.
    List<String> successors =
        target(group).stream().filter(group.getReplicasList()::contains).toList();
    if (!target(group).contains(self)
        && peerIds(view.get(), successors).stream().anyMatch(voters::contains)) {
      // The next leader continues the move.
      replica.handOver(successors::contains, new LeaderRanks(view.get())::of);
      return CompletableFuture.completedFuture(null);
    }
    ReportVoters report =
        ReportVoters.newBuilder()
            .setLineage(group.getLineage())
            .setTerm(leadership.term())
            .setNumber(reports.incrementAndGet())
            .addAllVoters(voters.stream().map(RaftPeerSpec::nodeIdOf).sorted().toList())
            .addAllPeers(voters)
            .build();
    return metadata
        .propose(MetadataCommand.newBuilder().setReportVoters(report).build())
        .thenCompose(done -> change(replica, leadership, new ClusterState(done.getMetadata())));
  }

  /** Returns true if the planned voters alone are no majority after the next removal. */
  static boolean dependsOnLeavers(int voters, int planned) {
    return 2 * planned <= voters - 1;
  }

  /** Waits until a voter that has just died counts as unresponsive, so that it is removed first. */
  private void detectFailures(RaftGroup replica) {
    long start = ticker.nanos();
    var unused =
        new Poll(ticker, COMMIT_POLL)
            .until(
                FAILURE_DETECTION_MAX,
                () ->
                    replica
                        .voters()
                        .haveAnsweredOrTimedOut(Duration.ofNanos(ticker.nanos() - start)));
  }

  /** Returns the nodes that the latest plan gives the group. */
  private static List<String> target(Shard group) {
    return group.getPlannedReplicasCount() > 0
        ? group.getPlannedReplicasList()
        : group.getReplicasList();
  }

  /**
   * Throws if a voter is to be removed or replaced while a remaining voter is unresponsive or has
   * not committed the current configuration. Otherwise the group could not tolerate another node
   * failure.
   */
  private static void requireStayingVoters(
      RaftGroup replica, List<String> voters, List<String> planned) {
    Optional<String> lagging = lagging(replica, voters, planned);
    if (lagging.isPresent()) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "node %s keeps its replica but is unresponsive or lagging; start it, or replace it with another node"
              .formatted(RaftPeerSpec.nodeIdOf(lagging.get())));
    }
  }

  private static Optional<String> lagging(
      RaftGroup replica, List<String> voters, List<String> planned) {
    if (planned.containsAll(voters)) {
      return Optional.empty();
    }
    Set<String> unresponsive = replica.voters().unresponsive();
    return voters.stream()
        .filter(planned::contains)
        .filter(peer -> unresponsive.contains(peer) || !replica.voters().hasConfiguration(peer))
        .findFirst();
  }

  /** Takes one step toward the voters that the metadata group returned for the report. */
  private CompletionStage<Void> change(
      RaftGroup replica, Leadership leadership, ClusterState state) {
    Shard group = state.findGroup(replica.lineage()).orElse(null);
    if (group == null) {
      return CompletableFuture.completedFuture(null);
    }
    if (group.getNextReplicasCount() == 0) {
      LOG.info("{} is now held by {}", state.nameOf(group), group.getReplicasList());
      return CompletableFuture.completedFuture(null);
    }
    if (!replica.leads(leadership.term())) {
      // A later leader may have reported in the meantime.
      return CompletableFuture.completedFuture(null);
    }
    Set<String> voters = leadership.current();
    List<String> planned = peerIds(state, group.getNextReplicasList());
    requireStayingVoters(replica, List.copyOf(voters), planned);
    return lostDisk(state, voters)
        .map(peer -> new VoterSteps.Step(false, peer))
        .or(() ->
            VoterSteps.next(voters, planned, replica.peerId(), replica.voters().unresponsive()))
        .map(step ->
            take(step, replica, voters, state).thenRun(() -> stepped.add(group.getLineage())))
        .orElseGet(() -> CompletableFuture.completedFuture(null));
  }

  /**
   * Returns a voter that was declared lost, or whose node has rejoined with another disk. It never
   * comes back, so removing any other voter first could cost the majority.
   */
  static Optional<String> lostDisk(ClusterState state, Set<String> voters) {
    Set<String> declared = state.lostDisks();
    return voters.stream()
        .filter(peer -> !state.isMember(peer) || declared.contains(peer))
        .sorted()
        .findFirst();
  }

  private static CompletionStage<Void> take(
      VoterSteps.Step step, RaftGroup replica, Set<String> voters, ClusterState state) {
    String node = RaftPeerSpec.nodeIdOf(step.voter());
    String group = state.nameOf(state.group(replica.lineage()));
    if (step.adds()) {
      LOG.info("Adding {} to the voters of {}", node, group);
      return replica.voters().add(voters, RaftPeers.voter(state.node(node).orElseThrow()));
    }
    LOG.info("Removing {} from the voters of {}", node, group);
    return replica.voters().remove(voters, step.voter());
  }

  private static List<String> peerIds(ClusterState state, List<String> nodes) {
    return nodes.stream()
        .flatMap(id -> state.node(id).stream())
        .map(node -> RaftPeers.voter(node).peerId())
        .toList();
  }
}
