package io.capstan.diagnosis;

import io.capstan.v1.ClusterEvent;
import io.capstan.v1.GetNodeStatusResponse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The merge of several nodes' events into one history of the cluster. */
public final class Timeline {
  private static final int EVENTS_PER_KIND_MAX = 50;

  /** The longest gap within a burst. Nodes notice a silent member up to a poll interval apart. */
  private static final long BURST_GAP_MILLIS = 10_000;

  /** Shorter than a failover, so that its election is not listed before the failure. */
  private static final long ELECTION_GAP_MILLIS = 1_000;

  private record Report(String node, ClusterEvent event) {}

  private Timeline() {}

  /**
   * Returns the latest events, newest first, with unique ids. An event that several nodes saw has
   * the time of its first report, and a burst of similar events becomes one. Each kind has its own
   * limit, so that elections never displace the failure that caused them.
   */
  public static List<ClusterEvent> of(Collection<GetNodeStatusResponse> statuses) {
    List<List<ClusterEvent>> bursts = bursts(distinct(statuses));
    Collections.reverse(bursts);
    Map<String, Integer> listed = new HashMap<>();
    List<ClusterEvent> timeline = new ArrayList<>();
    for (List<ClusterEvent> burst : bursts) {
      if (listed.merge(burst.get(0).getKind(), 1, Integer::sum) <= EVENTS_PER_KIND_MAX) {
        timeline.add(summary(burst));
      }
    }
    return timeline;
  }

  /** Returns each event once, oldest first. An id that one node repeats is a new event. */
  private static List<ClusterEvent> distinct(Collection<GetNodeStatusResponse> statuses) {
    List<Report> reports = new ArrayList<>();
    for (GetNodeStatusResponse status : statuses) {
      status.getEventsList().forEach(event -> reports.add(new Report(status.getNodeId(), event)));
    }
    reports.sort(Comparator.comparingLong(report -> report.event().getTimeMillis()));
    Map<String, Set<String>> reporters = new HashMap<>();
    List<ClusterEvent> events = new ArrayList<>();
    for (Report report : reports) {
      Set<String> earlier = reporters.get(report.event().getId());
      if (earlier == null || !earlier.add(report.node())) {
        reporters.put(report.event().getId(), new HashSet<>(Set.of(report.node())));
        events.add(report.event());
      }
    }
    return events;
  }

  private static List<List<ClusterEvent>> bursts(List<ClusterEvent> events) {
    List<List<ClusterEvent>> bursts = new ArrayList<>();
    Map<String, List<ClusterEvent>> latest = new HashMap<>();
    for (ClusterEvent event : events) {
      List<ClusterEvent> burst = latest.get(event.getOpening());
      if (burst == null || !continues(burst, event)) {
        burst = new ArrayList<>();
        bursts.add(burst);
        latest.put(event.getOpening(), burst);
      }
      burst.add(event);
    }
    return bursts;
  }

  /** A repeated subject starts a new burst, so that flapping stays visible. */
  private static boolean continues(List<ClusterEvent> burst, ClusterEvent event) {
    long gapMillis = event.getKind().equals("election") ? ELECTION_GAP_MILLIS : BURST_GAP_MILLIS;
    return !event.getOpening().isEmpty()
        && event.getTimeMillis() - burst.get(burst.size() - 1).getTimeMillis() <= gapMillis
        && burst.stream().noneMatch(each -> each.getSubject().equals(event.getSubject()));
  }

  private static ClusterEvent summary(List<ClusterEvent> burst) {
    ClusterEvent first = burst.get(0);
    var summary = first.toBuilder().setId(first.getId() + "@" + first.getTimeMillis());
    if (burst.size() > 1) {
      String subjects = Words.list(burst.stream().map(ClusterEvent::getSubject).toList());
      summary.setSubject(subjects).setText(first.getOpening() + " " + subjects + ".");
    }
    return summary.build();
  }
}
