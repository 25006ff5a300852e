package io.capstan.diagnosis;

import static io.capstan.diagnosis.Problem.Severity.CRITICAL;
import static io.capstan.diagnosis.Problem.Severity.WARNING;

import io.capstan.v1.Mode;
import io.capstan.v1.ShardStatus;
import io.capstan.v1.Slice;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;

/** The checks of the Raft groups and EVENTUAL slices: leaders, majorities and replicas. */
final class GroupChecks {
  private static final long UNAPPLIED_ENTRIES_MAX = 1_000;

  /** Larger, because the leader's report and the follower's are not simultaneous. */
  private static final long MISSING_ENTRIES_MAX = 20_000;

  private static final long TIME_AHEAD_MILLIS_MAX = 60_000;

  private final Examination exam;
  private final List<Group> groups;

  private GroupChecks(Examination exam) {
    this.exam = exam;
    this.groups = Group.all(exam);
  }

  static void run(Examination exam) {
    var checks = new GroupChecks(exam);
    checks.leaders(group -> !group.isMetadata());
    checks.stoppedReplicas();
    checks.leaders(Group::isMetadata);
    checks.majorities();
    exam.statuses.keySet().forEach(checks::followers);
    checks.shardTime();
  }

  private void leaders(Predicate<Group> selected) {
    List<Group> leaderless =
        where(selected.and(group -> group.serving() && group.leader().isEmpty()));
    if (leaderless.isEmpty()) {
      return;
    }
    String subject = leaderless.get(0).isMetadata() ? "Metadata" : names(leaderless);
    List<Group> blocked = leaderless.stream().filter(group -> spare(group) < 0).toList();
    exam.add(
        CRITICAL,
        "leaders",
        subject + (leaderless.size() == 1 ? " has" : " have") + " no leader.",
        blocked.isEmpty()
            ? "An election takes a few seconds. If this lasts, check the Raft ports and the logs."
            : restoreMajority(missing(blocked)));
  }

  private String restoreMajority(Collection<String> missing) {
    List<String> silent = missing.stream().filter(node -> !exam.responds(node)).toList();
    return "Restore a majority: bring back %s.".formatted(Examination.nodes(missing))
        + (silent.isEmpty()
            ? ""
            : " After a permanent loss, see: kv admin recover --lost %s --plan"
                .formatted(String.join(",", silent)));
  }

  private void stoppedReplicas() {
    for (String node : exam.statuses.keySet()) {
      byReason(group -> group.report(node).getFailure())
          .forEach((reason, stopped) ->
              exam.add(
                  CRITICAL,
                  "replicas",
                  "%s: the replica on node %s has stopped: %s."
                      .formatted(names(stopped), node, reason),
                  "Fix the cause, and the node reopens the replica. If it does not, run: kv admin rebuild "
                      + node));
      byReason(group -> group.report(node).getCopyFailure())
          .forEach((reason, failed) ->
              exam.add(
                  WARNING,
                  "replicas",
                  "%s: a snapshot transfer to node %s has failed: %s."
                      .formatted(names(failed), node, reason),
                  "Fix the cause. The node tries again automatically."));
    }
  }

  /** Reports the groups and slices that have lost replicas, and have none to spare. */
  private void majorities() {
    List<Group> critical =
        where(group ->
            group.serving()
                && !group.leader().isEmpty()
                && spare(group) == 0
                && !missing(List.of(group)).isEmpty());
    Set<String> missing = missing(critical);
    List<String> subjects = new ArrayList<>(critical.stream().map(Group::name).toList());
    List<Slice> lost = slices(spare -> spare < 0);
    if (!lost.isEmpty()) {
      exam.add(
          CRITICAL,
          "majority",
          "A majority of the replicas is missing for %s.".formatted(slicesText(lost)),
          restoreMajority(missingOf(lost)));
    }
    List<Slice> atRisk = slices(spare -> spare == 0);
    missing.addAll(missingOf(atRisk));
    if (!atRisk.isEmpty()) {
      subjects.add(slicesText(atRisk));
    }
    if (!subjects.isEmpty()) {
      exam.add(
          WARNING,
          "majority",
          "One more failure can stop %s.".formatted(Words.list(subjects)),
          "Do not stop another node before you have restored %s."
              .formatted(Examination.nodes(missing)));
    }
  }

  private void followers(String node) {
    List<Group> lagging = where(group -> isRunning(group, node) && lags(group, node));
    if (!lagging.isEmpty()) {
      exam.add(
          WARNING,
          "replicas",
          "Node %s lags behind the log of %s.".formatted(node, names(lagging)),
          "Wait if it has just returned. Otherwise, its CPU, disk or link is too slow for the load.");
    }
    List<Group> unheard = where(group -> isRunning(group, node) && isUnheard(group, node));
    if (!unheard.isEmpty()) {
      exam.add(
          WARNING,
          "replicas",
          "Node %s responds, but not to the leader of %s.".formatted(node, names(unheard)),
          "Check that the leader can reach its Raft port, and check its disk.");
    }
  }

  private boolean isRunning(Group group, String node) {
    ShardStatus report = group.report(node);
    return exam.isWarm(node)
        && group.placed().getReplicasList().contains(node)
        && group.reports().containsKey(node)
        && report.getFailure().isEmpty()
        && !report.hasCopiedBytes();
  }

  private static boolean lags(Group group, String node) {
    long applied = group.report(node).getAppliedIndex();
    return group.report(node).getCommittedIndex() - applied > UNAPPLIED_ENTRIES_MAX
        || group.report(group.leader()).getCommittedIndex() - applied > MISSING_ENTRIES_MAX;
  }

  /** Excludes the followers that a partition explains. */
  private boolean isUnheard(Group group, String node) {
    String voter = node + "." + exam.status(node).getIncarnation();
    return group.report(group.leader()).getSilentVotersList().contains(voter)
        && !exam.status(group.leader()).getUnreachableList().contains(node);
  }

  private void shardTime() {
    List<Group> ahead =
        where(group -> group.report(group.leader()).getTimeAheadMillis() > TIME_AHEAD_MILLIS_MAX);
    if (!ahead.isEmpty()) {
      exam.add(
          WARNING,
          "clock",
          "The time of %s is ahead of the clocks, so rows and leases do not expire."
              .formatted(names(ahead)),
          "Correct the clocks, and run: kv admin clock --reset");
    }
  }

  /** Returns the number of further replicas that a group can lose; negative without a majority. */
  private int spare(Group group) {
    return (group.placed().getReplicasCount() - 1) / 2 - missing(List.of(group)).size();
  }

  private Set<String> missing(List<Group> among) {
    Set<String> nodes = new TreeSet<>(Words.NATURAL);
    for (Group group : among) {
      group.placed().getReplicasList().stream()
          .filter(node -> isDown(node) || !group.report(node).getFailure().isEmpty())
          .forEach(nodes::add);
    }
    return nodes;
  }

  private boolean isDown(String node) {
    return !exam.responds(node) || exam.status(node).getDiskStalled();
  }

  /** Returns the slices in use that lack replicas, selected by the number that they can spare. */
  private List<Slice> slices(Predicate<Integer> spare) {
    if (exam.cluster.getKeyspacesList().stream()
        .noneMatch(k -> k.getMode() == Mode.MODE_EVENTUAL)) {
      return List.of();
    }
    return exam.cluster.getSliceReplicasList().stream()
        .filter(slice -> {
          int missing = missingOf(List.of(slice)).size();
          return missing > 0 && spare.test((slice.getReplicasCount() - 1) / 2 - missing);
        })
        .toList();
  }

  private List<String> missingOf(List<Slice> slices) {
    return slices.stream()
        .flatMap(slice -> slice.getReplicasList().stream())
        .distinct()
        .filter(this::isDown)
        .sorted(Words.NATURAL)
        .toList();
  }

  private static String slicesText(List<Slice> slices) {
    return Words.count(slices.size(), "EVENTUAL slice");
  }

  private List<Group> where(Predicate<Group> condition) {
    return groups.stream().filter(condition).toList();
  }

  /** Returns the groups that have a reason, by that reason. */
  private Map<String, List<Group>> byReason(Function<Group, String> reason) {
    Map<String, List<Group>> found = new LinkedHashMap<>();
    for (Group group : where(each -> !reason.apply(each).isEmpty())) {
      found.computeIfAbsent(reason.apply(group), unused -> new ArrayList<>()).add(group);
    }
    return found;
  }

  private static String names(List<Group> groups) {
    return Words.list(groups.stream().map(Group::name).toList());
  }
}
