package io.capstan.diagnosis;

import static io.capstan.diagnosis.Problem.Severity.NOTICE;
import static io.capstan.diagnosis.Problem.Severity.WARNING;

import io.capstan.v1.ClusterEvent;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Migration;
import io.capstan.v1.Shard;
import io.capstan.v1.Slice;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The checks of unfinished replica moves, splits and merges. */
final class MoveChecks {
  private static final long IDLE_MILLIS_MAX = 15 * 60_000;

  private MoveChecks() {}

  static void run(Examination exam) {
    List<Group> groups = Group.all(exam);
    replicaMoves(exam, groups);
    if (exam.cluster.getMigrationsCount() > 0) {
      migration(exam, groups, exam.cluster.getMigrations(0));
    }
  }

  private static void replicaMoves(Examination exam, List<Group> groups) {
    List<String> moving = new ArrayList<>();
    Set<String> needed = new HashSet<>();
    for (Group group : groups) {
      Shard placed = group.placed();
      if (placed.getPlannedReplicasCount() + placed.getNextReplicasCount() > 0) {
        moving.add(group.name());
        needed.addAll(placed.getPlannedReplicasList());
      }
    }
    List<Slice> slices =
        exam.cluster.getSliceReplicasList().stream()
            .filter(slice -> slice.getPlannedReplicasCount() > 0)
            .toList();
    if (!slices.isEmpty()) {
      moving.add(Words.count(slices.size(), "EVENTUAL slice"));
      slices.forEach(slice -> needed.addAll(slice.getPlannedReplicasList()));
    }
    if (!moving.isEmpty()) {
      report(exam, "The move of " + Words.list(moving), needed, "kv admin node list");
    }
  }

  private static void migration(Examination exam, List<Group> groups, Migration running) {
    String subject =
        "The migration from shard %d to shard %d"
            .formatted(running.getSource(), running.getTarget());
    String failure =
        groups.stream()
            .map(group -> group.report(group.leader()).getMigration())
            .filter(progress -> progress.getId() == running.getId())
            .map(progress -> progress.getFailure())
            .filter(reason -> !reason.isEmpty())
            .findFirst()
            .orElse("");
    if (failure.isEmpty()) {
      report(exam, subject, Set.of(), "kv admin shard list");
    } else {
      exam.add(
          WARNING,
          "moves",
          "%s is stuck: %s.".formatted(subject, failure),
          "Fix the cause, or give up the split or merge with: kv admin shard cancel");
    }
  }

  private static void report(Examination exam, String subject, Set<String> needed, String command) {
    List<String> down = needed.stream().filter(node -> !exam.responds(node)).toList();
    long idle = idleMillis(exam);
    if (!down.isEmpty()) {
      exam.add(
          WARNING,
          "moves",
          "%s waits for %s.".formatted(subject, Examination.nodes(down)),
          "Start or replace every node that is down.");
    } else if (idle > IDLE_MILLIS_MAX) {
      exam.add(
          WARNING,
          "moves",
          "%s is unfinished after %s, and no node reports progress."
              .formatted(subject, Words.millis(idle)),
          "Read the logs of the leaders, and see: " + command);
    } else {
      exam.add(
          NOTICE,
          "moves",
          subject + " is in progress, which can slow requests.",
          "Wait, and follow it with: " + command);
    }
  }

  /** Returns the time since the last sign of a move or migration, or 0 if it is unknown. */
  private static long idleMillis(Examination exam) {
    var statuses = exam.statuses.values();
    if (statuses.stream().anyMatch(s -> s.getOperationsCount() > 0 || s.getEventsCount() == 0)) {
      return 0;
    }
    long latest =
        statuses.stream()
            .flatMap(status -> status.getEventsList().stream())
            .filter(event -> event.getKind().equals("move") || event.getKind().equals("split"))
            .mapToLong(ClusterEvent::getTimeMillis)
            .reduce(0, Math::max);
    long watched =
        statuses.stream().mapToLong(GetNodeStatusResponse::getUptimeMillis).reduce(0, Math::max);
    return Math.min(watched, exam.observed.nowMillis() - latest);
  }
}
