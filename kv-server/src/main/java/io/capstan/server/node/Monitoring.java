package io.capstan.server.node;

import io.capstan.runtime.Ticker;
import io.capstan.server.clock.PeerClocks;
import io.capstan.server.cluster.events.EventLog;
import io.capstan.server.cluster.events.MetadataEvents;
import io.capstan.server.cluster.events.NodeWatch;
import io.capstan.server.cluster.status.RecentActivity;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.resources.ProcessUsage;
import io.capstan.server.observability.resources.RecentResources;
import io.capstan.server.strong.raft.RaftGroup;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/** The wiring of the samples and events that a node keeps for the console and {@code kv doctor}. */
final class Monitoring {
  private final NodeComponents components;
  private final NodeWatch watch;
  private final RecentActivity activity;

  Monitoring(NodeComponents components) {
    this.components = components;
    Ticker ticker = components.seams.ticker();
    var events = new EventLog(components.seams.clock());
    components.view.listen(new MetadataEvents(events));
    watch = new NodeWatch(components.self.getId(), events, ticker);
    var resources = new RecentResources(() -> reading(components), ticker);
    resources.watch(components.metrics);
    activity =
        new RecentActivity(
            components.view,
            resources,
            components.metrics.newLatencyWindow(ticker),
            events,
            components.clocks);
  }

  RecentActivity activity() {
    return activity;
  }

  /** Takes the samples that are due. Called about once per second; never waits for the disk. */
  void sample() {
    activity.resources().sampleIfDue();
    activity.latencies().advanceIfDue();
    Map<String, OptionalLong> silences = new HashMap<>();
    for (String peer : components.view.others(components.self.getId())) {
      silences.put(peer, components.clocks.silenceMillis(peer));
    }
    watch.observe(
        new NodeWatch.View(
            groups(),
            silences,
            components.runtime.diskStalls().isStalled(),
            !components.storage.disk().writesAllowed()));
  }

  private List<NodeWatch.Group> groups() {
    ClusterState state = components.view.get();
    List<NodeWatch.Group> groups = new ArrayList<>();
    for (RaftGroup group :
        state.formed() ? components.strong.raft().groups() : List.<RaftGroup>of()) {
      long term = group.term();
      String leader = group.leaderNodeId();
      if (group.term() == term) { // Otherwise the leader may belong to either term.
        state
            .findGroup(group.lineage())
            .ifPresent(shard -> groups.add(new NodeWatch.Group(state.nameOf(shard), term, leader)));
      }
    }
    return groups;
  }

  private static RecentResources.Reading reading(NodeComponents components) {
    PeerClocks clocks = components.clocks;
    Map<String, Long> roundTrips = new HashMap<>();
    for (String peer : components.view.others(components.self.getId())) {
      long nanos = clocks.roundTrips().nanos(peer);
      if (nanos > 0 && clocks.isResponding(peer)) {
        roundTrips.put(peer, nanos / 1_000);
      }
    }
    return new RecentResources.Reading(
        ProcessUsage.read(),
        components.metrics.raftSyncs(),
        components.metrics.storeSyncs(),
        roundTrips);
  }
}
