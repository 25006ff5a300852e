package io.capstan.server.cluster.placement;

import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.strong.raft.Handover;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.v1.Shard;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The task that transfers the groups that this node leads to more preferred regions, in parallel. A
 * successor must be up to date, be past its {@linkplain LeaderHolds hold time}, and reach a
 * majority itself.
 *
 * <p>Thread safety: {@link #run} is called by one thread at a time.
 */
public final class PreferredLeaders {
  private static final Logger LOG = LoggerFactory.getLogger(PreferredLeaders.class);

  private final Supplier<ClusterState> view;
  private final RaftHost host;
  private final Ticker ticker;
  private final Executor blocking;

  /** The lineages with a transfer in flight. */
  private final Set<Long> busy = ConcurrentHashMap.newKeySet();

  private final Map<Long, LeaderHolds> holdsByLineage = new HashMap<>();
  private List<String> preference = List.of();

  public PreferredLeaders(
      Supplier<ClusterState> view, RaftHost host, Ticker ticker, Executor blocking) {
    this.view = view;
    this.host = host;
    this.ticker = ticker;
    this.blocking = blocking;
  }

  /** Starts the transfers that are due. Called periodically; never blocks. */
  void run() {
    ClusterState state = view.get();
    if (!preference.equals(state.metadata().getLeaderRegionsList())) {
      preference = state.metadata().getLeaderRegionsList();
      holdsByLineage.clear(); // an operator's decision takes effect at once
    }
    if (preference.isEmpty()) {
      return;
    }
    holdsByLineage.keySet().removeIf(lineage -> host.group(lineage).isEmpty());
    for (Shard group : state.groups()) {
      host.group(group.getLineage())
          .ifPresent(replica -> follow(group, replica, new LeaderRanks(state)));
    }
  }

  private void follow(Shard group, RaftGroup replica, LeaderRanks ranks) {
    long now = ticker.nanos();
    LeaderHolds holds =
        holdsByLineage.computeIfAbsent(replica.lineage(), lineage -> new LeaderHolds());
    holds.observe(replica.leaderNodeId(), ranks, now);
    if (busy.contains(replica.lineage()) || !replica.isEstablishedLeader()) {
      return;
    }
    List<String> better = ranks.betterThan(replica.nodeId(), group);
    for (String node : better) {
      if (replica.hearsFrom(node)) {
        holds.responded(node, now);
      } else {
        holds.unreachable(node);
      }
    }
    better.stream()
        .filter(node -> holds.allows(node, ranks, now) && replica.isCurrent(node))
        .findFirst()
        .ifPresent(node -> checkAndTransfer(replica, node, holds));
  }

  private void checkAndTransfer(RaftGroup replica, String node, LeaderHolds holds) {
    CompletableFuture<Boolean> check = Handover.reachesMajority(replica, node);
    busy.add(replica.lineage());
    Futures.reportFailure(
        check
            .thenComposeAsync(
                reaches -> {
                  if (reaches) {
                    return transfer(replica, node, holds);
                  }
                  LOG.info(
                      "{} is a preferred leader of group {}, but does not reach a majority",
                      node,
                      replica.lineage());
                  holds.unreachable(node);
                  return CompletableFuture.completedFuture(null);
                },
                blocking)
            .whenComplete((done, failure) -> busy.remove(replica.lineage())));
  }

  /** Uses the latest view, because a migration may have started during the check. */
  private CompletableFuture<Void> transfer(RaftGroup replica, String node, LeaderHolds holds) {
    ClusterState state = view.get();
    LeaderRanks ranks = new LeaderRanks(state);
    Optional<Shard> group = state.findGroup(replica.lineage());
    if (group.isEmpty()
        || !ranks.betterThan(replica.nodeId(), group.get()).contains(node)
        || !replica.isCurrent(node)) {
      return CompletableFuture.completedFuture(null);
    }
    LOG.info(
        "Transferring leadership of {} to {} in the preferred region {}",
        state.nameOf(group.get()),
        node,
        state.regionOf(node));
    return Handover.to(replica, node)
        .thenAccept(tookOver -> {
          if (tookOver) {
            holds.observe(node, ranks, ticker.nanos());
          } else {
            holds.failedToLead(node, ranks, ticker.nanos());
          }
        });
  }
}
