package io.capstan.server.cluster.placement;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import io.capstan.peer.v1.HelloResponse;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.Hellos;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.strong.raft.GroupReplica;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.strong.request.StrongShard;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The balancer of STRONG shard leaders. A node that leads more than its share transfers leadership
 * to a replica on a less loaded node, one shard at a time.
 *
 * <p>{@link LeaderLoads} chooses the transfers. None happen while replicas are moving, or in the
 * shards of the running migration, whose copy a new leader would restart.
 *
 * <p>Thread safety: {@link #run} is called by one thread at a time.
 */
public final class LeaderBalance {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderBalance.class);
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  /** The interval after this node has gained or lost a shard, so that a chain finishes quickly. */
  private static final Duration INTERVAL_AFTER_CHANGE = Duration.ofSeconds(2);

  private final String self;
  private final MembershipView view;
  private final Supplier<Collection<StrongShard>> shards;
  private final RaftHost host;
  private final PeerClient peers;
  private final Ticker ticker;
  private final Executor blocking;
  private final AtomicBoolean busy = new AtomicBoolean();
  private final TransferBackoff backoff = new TransferBackoff();
  private long lastRunNanos;

  /** The lineages that this node led in the last round, or null before the first round. */
  private @Nullable List<Long> lastLed;

  /** Creates the balancer. It may block {@code blocking} for seconds. */
  public LeaderBalance(
      String self,
      MembershipView view,
      Supplier<Collection<StrongShard>> shards,
      RaftHost host,
      PeerClient peers,
      Ticker ticker,
      Executor blocking) {
    this.self = self;
    this.view = view;
    this.shards = shards;
    this.host = host;
    this.peers = peers;
    this.ticker = ticker;
    this.blocking = blocking;
    this.lastRunNanos = ticker.nanos();
  }

  /** Returns the sorted lineages of the shards that this node currently leads. */
  public static List<Long> led(Collection<StrongShard> shards) {
    return shards.stream()
        .map(StrongShard::group)
        .filter(GroupReplica::leads)
        .map(GroupReplica::lineage)
        .sorted()
        .toList();
  }

  /** Starts a balancing round if one is due. Called periodically; never blocks. */
  void run() {
    List<Long> led = led(shards.get());
    Duration interval = lastLed == null || lastLed.equals(led) ? INTERVAL : INTERVAL_AFTER_CHANGE;
    if (ticker.nanos() - lastRunNanos < interval.toNanos()) {
      return;
    }
    lastRunNanos = ticker.nanos();
    lastLed = led;
    ClusterState state = view.get();
    if (led.size() < 2
        || state.movesLeft() > 0
        || !mayImprove(state, led)
        || !busy.compareAndSet(false, true)) {
      return;
    }
    Futures.reportFailure(
        Hellos.of(peers, LeaderLoads.candidates(self, state))
            .thenAcceptAsync(this::balance, blocking)
            .whenComplete((done, failure) -> busy.set(false)));
  }

  /**
   * Returns false if the leaders known to local replicas already rule out a transfer. Other nodes
   * lead at least those shards, so they need not be asked.
   */
  private boolean mayImprove(ClusterState state, List<Long> led) {
    Map<String, List<Long>> byLeader =
        groups()
            .collect(groupingBy(RaftGroup::leaderNodeId, mapping(RaftGroup::lineage, toList())));
    Map<String, HelloResponse> known = new HashMap<>();
    for (Node node : LeaderLoads.candidates(self, state)) {
      List<Long> lineages = byLeader.getOrDefault(node.getId(), List.of());
      known.put(
          node.getId(),
          HelloResponse.newBuilder().setLeads(lineages.size()).addAllLedLineages(lineages).build());
    }
    return new LeaderLoads(self, state, led, known).isOverloaded();
  }

  /** Uses the latest view, because a migration may have started while the nodes were asked. */
  private void balance(Map<String, HelloResponse> hellos) {
    ClusterState state = view.get();
    new LeaderLoads(self, state, led(shards.get()), hellos)
        .next((lineage, node) ->
            backoff.allows(node, ticker.nanos())
                && group(lineage).filter(group -> group.isCurrent(node)).isPresent())
        .ifPresent(transfer -> {
          LOG.info(
              "Transferring leadership of {} to {} to balance leaders",
              state.nameOf(state.group(transfer.lineage())),
              transfer.node());
          group(transfer.lineage()).ifPresent(group -> handOver(group, transfer.node()));
        });
  }

  private void handOver(RaftGroup group, String node) {
    group.handOver(node::equals);
    if (group.leaderNodeId().equals(node)) {
      backoff.succeeded(node);
    } else {
      backoff.failed(node, ticker.nanos());
    }
  }

  private Optional<RaftGroup> group(long lineage) {
    return groups().filter(group -> group.lineage() == lineage).findFirst();
  }

  private Stream<RaftGroup> groups() {
    return shards.get().stream().flatMap(shard -> host.group(shard.group().lineage()).stream());
  }
}
