package io.capstan.server.rebalance;

import io.capstan.peer.v1.HelloResponse;
import io.capstan.runtime.Ticker;
import io.capstan.server.membership.ClusterState;
import io.capstan.server.membership.Hellos;
import io.capstan.server.membership.MembershipView;
import io.capstan.server.replication.log.StrongShard;
import io.capstan.server.replication.ratis.RaftGroup;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The balancer of STRONG shard leaders. A node that leads more than its share transfers leadership
 * to a replica on a less loaded node, one shard at a time.
 *
 * <p>To prevent oscillation, a transfer happens only if the target is still no more loaded than
 * this node afterward. No transfers happen while replicas are moving.
 *
 * <p>Thread safety: {@link #run} is called by one thread at a time.
 */
public final class LeaderBalance {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderBalance.class);
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  private final String self;
  private final MembershipView view;
  private final Supplier<Collection<StrongShard>> shards;
  private final PeerClient peers;
  private final Ticker ticker;
  private final Executor blocking;
  private final AtomicBoolean busy = new AtomicBoolean();
  private long lastRunNanos;

  /** A planned transfer of a shard's leadership to another node. */
  record Transfer(long lineage, String node) {}

  /** Creates the balancer. It may block {@code blocking} for seconds. */
  public LeaderBalance(
      String self,
      MembershipView view,
      Supplier<Collection<StrongShard>> shards,
      PeerClient peers,
      Ticker ticker,
      Executor blocking) {
    this.self = self;
    this.view = view;
    this.shards = shards;
    this.peers = peers;
    this.ticker = ticker;
    this.blocking = blocking;
    this.lastRunNanos = ticker.nanos();
  }

  /** Returns the groups that this node currently leads. */
  public static List<RaftGroup> led(Collection<StrongShard> shards) {
    return shards.stream().map(StrongShard::group).filter(RaftGroup::leads).toList();
  }

  /** Starts a balancing round if one is due. Called periodically; never blocks. */
  void run() {
    ClusterState state = view.get();
    if (ticker.nanos() - lastRunNanos < INTERVAL.toNanos()) {
      return;
    }
    lastRunNanos = ticker.nanos();
    List<RaftGroup> led = led(shards.get());
    if (led.size() < 2
        || state.movesLeft() > 0
        || !mayImprove(state, led)
        || !busy.compareAndSet(false, true)) {
      return;
    }
    var unused =
        Hellos.of(peers, state.nodes())
            .thenAcceptAsync(hellos -> handOver(state, led, hellos), blocking)
            .whenComplete((done, failure) -> busy.set(false));
  }

  /**
   * Returns false if the leaders known to local replicas already rule out a transfer. Other nodes
   * lead at least those shards, so they need not be asked.
   */
  private boolean mayImprove(ClusterState state, List<RaftGroup> led) {
    List<String> leaders =
        shards.get().stream().map(shard -> shard.group().leaderNodeId()).toList();
    Map<String, HelloResponse> known = new HashMap<>();
    for (Node node : state.nodes()) {
      int leads = Collections.frequency(leaders, node.getId());
      known.put(node.getId(), HelloResponse.newBuilder().setLeads(leads).build());
    }
    List<Long> lineages = led.stream().map(RaftGroup::lineage).toList();
    return gift(self, state, lineages, known, (lineage, node) -> true).isPresent();
  }

  private void handOver(
      ClusterState state, List<RaftGroup> led, Map<String, HelloResponse> hellos) {
    List<Long> lineages = led.stream().map(RaftGroup::lineage).toList();
    BiPredicate<Long, String> current =
        (lineage, node) ->
            led.stream().anyMatch(group -> group.lineage() == lineage && group.isCurrent(node));
    gift(self, state, lineages, hellos, current)
        .ifPresent(
            gift -> {
              LOG.info("Transferring leadership of a shard to {} to balance leaders", gift.node());
              led.stream()
                  .filter(group -> group.lineage() == gift.lineage())
                  .forEach(group -> group.handOver(gift.node()::equals));
            });
  }

  /**
   * Returns the leadership transfer that improves the balance, if there is one.
   *
   * @param current tests whether a node has nearly all committed entries of a group
   */
  static Optional<Transfer> gift(
      String self,
      ClusterState state,
      List<Long> led,
      Map<String, HelloResponse> hellos,
      BiPredicate<Long, String> current) {
    double localLoad = (led.size() - 1) / weight(state, self);
    return state.shards().stream()
        .filter(shard -> led.contains(shard.getLineage()))
        .flatMap(shard -> candidates(self, shard, hellos))
        .filter(gift -> current.test(gift.lineage(), gift.node()))
        .filter(gift -> load(state, gift.node(), hellos) <= localLoad)
        .min(Comparator.comparingDouble(gift -> load(state, gift.node(), hellos)));
  }

  private static Stream<Transfer> candidates(
      String self, Shard shard, Map<String, HelloResponse> hellos) {
    return shard.getReplicasList().stream()
        .filter(node -> !node.equals(self))
        .filter(node -> hellos.containsKey(node) && hellos.get(node).hasLeads())
        .map(node -> new Transfer(shard.getLineage(), node));
  }

  /** Returns the node's weighted leader count if it led one more shard. */
  private static double load(ClusterState state, String node, Map<String, HelloResponse> hellos) {
    HelloResponse hello = hellos.getOrDefault(node, HelloResponse.getDefaultInstance());
    return (hello.getLeads() + 1) / weight(state, node);
  }

  private static double weight(ClusterState state, String node) {
    return state.node(node).map(Node::getWeight).filter(weight -> weight > 0).orElse(1);
  }
}
