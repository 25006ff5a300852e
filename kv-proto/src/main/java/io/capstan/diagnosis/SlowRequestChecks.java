package io.capstan.diagnosis;

import static io.capstan.diagnosis.Problem.Severity.NOTICE;
import static io.capstan.diagnosis.Problem.Severity.WARNING;

import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import io.capstan.v1.SlowRequest;
import io.capstan.v1.StageTime;
import io.capstan.v1.StageTime.Stage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** The summary of the recent slow requests, by the stage in which each spent the most time. */
final class SlowRequestChecks {
  private static final long RECENT_MILLIS = 2 * 60_000;
  private static final int STAGES_MAX = 3;

  /** The age of the latest slow request from which its cause may have passed. */
  private static final long PAST_MILLIS = 15_000;

  /** Fewer requests may be an accident, such as the first requests after a start. */
  private static final int REQUESTS_FOR_WARNING = 10;

  private record Slow(String node, SlowRequest request, StageTime longest) {}

  private record Cause(String activity, String remedy) {}

  private SlowRequestChecks() {}

  static void run(Examination exam) {
    Map<Stage, List<Slow>> byStage = new EnumMap<>(Stage.class);
    for (GetNodeStatusResponse status : exam.statuses.values()) {
      long since = exam.observed.nowMillis() + status.getClockAheadMillis() - RECENT_MILLIS;
      for (SlowRequest request : status.getSlowRequestsList()) {
        if (request.getTimeMillis() >= since) {
          var slow = new Slow(status.getNodeId(), request, longest(request));
          byStage.computeIfAbsent(slow.longest().getStage(), unused -> new ArrayList<>()).add(slow);
        }
      }
    }
    byStage.values().stream()
        .sorted(Comparator.comparingLong(all -> -micros(all)))
        .limit(STAGES_MAX)
        .forEach(all -> report(exam, all));
    List<String> off =
        exam.nodesWhere(s -> s.hasSlowRequestMicros() && s.getSlowRequestMicros() == 0);
    if (!off.isEmpty()) {
      exam.notChecked.add(
          "Slow requests of %s, where log-slow-requests is off.".formatted(Examination.nodes(off)));
    }
  }

  private static StageTime longest(SlowRequest request) {
    return request.getStagesList().stream()
        .max(Comparator.comparingLong(StageTime::getMicros))
        .orElse(StageTime.getDefaultInstance());
  }

  private static long micros(List<Slow> all) {
    return all.stream().mapToLong(slow -> slow.request().getMicros()).sum();
  }

  private static void report(Examination exam, List<Slow> all) {
    Cause cause = cause(exam, all);
    List<String> keyspaces =
        all.stream()
            .flatMap(slow -> slow.request().getKeyspacesList().stream())
            .distinct()
            .toList();
    long inStage = all.stream().mapToLong(slow -> slow.longest().getMicros()).sum();
    exam.add(
        all.size() >= REQUESTS_FOR_WARNING ? WARNING : NOTICE,
        "slow requests",
        "%s on %s (%s%s, up to %s) spent %s of the time %s.%s"
            .formatted(
                Words.count(all.size(), "recent slow request"),
                Examination.nodes(all.stream().map(Slow::node).distinct().toList()),
                Words.list(all.stream().map(slow -> slow.request().getOperation()).toList()),
                keyspaces.isEmpty() ? "" : " in " + Words.list(keyspaces),
                Words.micros(
                    all.stream()
                        .mapToLong(slow -> slow.request().getMicros())
                        .reduce(0, Math::max)),
                Words.percent((double) inStage / Math.max(1, micros(all))),
                cause.activity(),
                age(exam, all)),
        (isCpuSaturated(exam) ? "Saturated CPUs lengthen every stage, so fix them first. " : "")
            + cause.remedy()
            + " See: kv admin slow");
  }

  private static String age(Examination exam, List<Slow> all) {
    long millis =
        all.stream()
            .mapToLong(slow ->
                exam.observed.nowMillis()
                    + exam.status(slow.node()).getClockAheadMillis()
                    - slow.request().getTimeMillis())
            .min()
            .orElseThrow();
    return millis < PAST_MILLIS ? "" : " The latest ended %s ago.".formatted(Words.millis(millis));
  }

  private static boolean isCpuSaturated(Examination exam) {
    return exam.problems.stream().anyMatch(problem -> problem.check().equals("cpu"));
  }

  private static Cause cause(Examination exam, List<Slow> all) {
    String busy = "Look for saturated CPUs, and for large scans or batches in any keyspace.";
    return switch (all.get(0).longest().getStage()) {
      case STAGE_ADMISSION -> new Cause("waiting to be admitted", busy);
      case STAGE_QUEUE -> new Cause("queued behind other work", busy);
      case STAGE_LOCK_WAIT ->
          new Cause(
              "waiting for rows that other requests held",
              "Shorten the transactions, or spread them over more keys.");
      case STAGE_LOG_SYNC ->
          new Cause("waiting for " + disks(exam, all), "Check the device and its other users.");
      case STAGE_REPLICATION ->
          new Cause("waiting for " + peers(exam, all), "Check their disks, and the links to them.");
      case STAGE_APPLY ->
          new Cause("executing writes", "Write smaller batches, and check the CPUs and the disk.");
      case STAGE_READ ->
          new Cause("reading rows", "Read smaller pages, or limit the keyspace with --max-rate.");
      case STAGE_RESPONSE -> new Cause("completing responses", busy);
      case STAGE_UNSPECIFIED, UNRECOGNIZED -> new Cause("in an unknown stage", busy);
    };
  }

  /** Names the node that served each request, unless a transaction waited for another. */
  private static String disks(Examination exam, List<Slow> all) {
    return "the disk of "
        + Words.list(
            all.stream()
                .flatMap(slow -> {
                  List<String> named = awaited(exam, slow);
                  return (named.isEmpty() ? List.of(slow.node()) : named).stream();
                })
                .toList());
  }

  private static String peers(Examination exam, List<Slow> all) {
    List<String> named = all.stream().flatMap(slow -> awaited(exam, slow).stream()).toList();
    return named.isEmpty() ? "other replicas" : "the replicas on " + Words.list(named);
  }

  /** Returns the members that the longest stage waited for. */
  private static List<String> awaited(Examination exam, Slow slow) {
    List<String> names = List.of(slow.longest().getWaitedFor().split(", ", -1));
    return exam.cluster.getNodesList().stream().map(Node::getId).filter(names::contains).toList();
  }
}
