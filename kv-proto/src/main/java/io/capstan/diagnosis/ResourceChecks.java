package io.capstan.diagnosis;

import static io.capstan.diagnosis.Examination.SUSTAINED;
import static io.capstan.diagnosis.Problem.Severity.WARNING;

import io.capstan.v1.ResourceSample;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;

/**
 * The checks of CPU, memory and disk latency. A value counts only if it is sustained, which means
 * that each of the last three samples has reached it.
 */
final class ResourceChecks {
  private static final double CPU_MAX = 0.9;
  private static final double GC_PAUSES_MAX = 0.1;
  private static final double LIVE_HEAP_MAX = 0.85;
  private static final long SYNC_MICROS_MAX = 50_000;

  /** A disk is also slow if its syncs take this long, and several times as long as the others'. */
  private static final long OUTLIER_MICROS = 10_000;

  private static final int OUTLIER_FACTOR = 4;
  private static final String MORE_HEAP = "Give the node more heap with -Xmx, or reduce the load.";

  private final Examination exam;

  private ResourceChecks(Examination exam) {
    this.exam = exam;
  }

  static void run(Examination exam) {
    var checks = new ResourceChecks(exam);
    exam.statuses.keySet().forEach(checks::disk);
    checks.cpu();
    exam.statuses.keySet().forEach(checks::memory);
    checks.coverage();
  }

  private void cpu() {
    ToDoubleFunction<ResourceSample> busy = s -> Math.max(s.getProcessCpu(), s.getMachineCpu());
    List<String> nodes = exam.nodesWhere(status -> sustained(status.getNodeId(), busy) >= CPU_MAX);
    if (nodes.isEmpty()) {
      return;
    }
    double all = nodes.stream().mapToDouble(node -> sustained(node, busy)).min().orElseThrow();
    double own =
        nodes.stream()
            .mapToDouble(node -> sustained(node, ResourceSample::getProcessCpu))
            .max()
            .orElseThrow();
    exam.add(
        WARNING,
        "cpu",
        "The CPUs of %s are saturated: %s are in use, and %s uses %s."
            .formatted(
                Examination.nodes(nodes),
                Words.percent(all),
                nodes.size() == 1 ? "the node itself" : "the busiest node itself",
                Words.percent(own)),
        2 * own < all
            ? "Other processes use most of the CPU time. Find them with top, or add CPUs."
            : "Reduce the load, or add CPUs or nodes.");
  }

  private void memory(String node) {
    double pauses = sustained(node, ResourceSample::getGcPauses);
    if (pauses >= GC_PAUSES_MAX) {
      exam.add(
          WARNING,
          "memory",
          "Garbage collection pauses node %s for %s of the time."
              .formatted(node, Words.percent(pauses)),
          MORE_HEAP);
    }
    double live =
        sustained(node, s -> (double) s.getHeapLiveBytes() / Math.max(1, s.getHeapMaxBytes()));
    if (live >= LIVE_HEAP_MAX) {
      exam.add(
          WARNING,
          "memory",
          "The heap of node %s is %s full after garbage collection."
              .formatted(node, Words.percent(live)),
          MORE_HEAP);
    }
  }

  private void disk(String node) {
    long own = syncMicros(node);
    long[] others =
        exam.statuses.keySet().stream()
            .filter(other -> !other.equals(node))
            .mapToLong(this::syncMicros)
            .filter(micros -> micros > 0)
            .sorted()
            .toArray();
    long usual = others.length == 0 ? own : others[(others.length - 1) / 2];
    boolean isOutlier = own >= OUTLIER_MICROS && own >= OUTLIER_FACTOR * usual;
    if (own >= SYNC_MICROS_MAX || isOutlier) {
      exam.add(
          WARNING,
          "disk",
          "The disk of node %s is slow: a sync takes %s%s."
              .formatted(
                  node,
                  Words.micros(own),
                  isOutlier ? ", against " + Words.micros(usual) + " on other nodes" : ""),
          "Check the device and its other users, or lower storage-background-rate.");
    }
  }

  private long syncMicros(String node) {
    return (long)
        Math.max(
            sustained(node, ResourceSample::hasSyncMicros, s -> (double) s.getSyncMicros()),
            sustained(
                node,
                ResourceSample::hasEventualSyncMicros,
                s -> (double) s.getEventualSyncMicros()));
  }

  private void coverage() {
    List<String> earlier = exam.nodesWhere(status -> !Examination.hasDiagnostics(status));
    if (!earlier.isEmpty()) {
      exam.notChecked.add(
          "CPU, memory, disk latency, links, clocks, settings and slow requests of %s, whose release does not report them."
              .formatted(Examination.nodes(earlier)));
    }
    List<String> starting =
        exam.nodesWhere(status ->
            status.hasClockAheadMillis() // Samples were requested.
                && Examination.recentSamples(status).size() < SUSTAINED);
    if (!starting.isEmpty()) {
      exam.notChecked.add(
          "CPU, memory, disk latency and links of %s, which started less than a minute ago."
              .formatted(Examination.nodes(starting)));
    }
  }

  private double sustained(String node, ToDoubleFunction<ResourceSample> value) {
    return sustained(node, sample -> true, value);
  }

  /** Returns the least value in the latest samples that have one, or 0 if there are too few. */
  private double sustained(
      String node, Predicate<ResourceSample> present, ToDoubleFunction<ResourceSample> value) {
    List<ResourceSample> samples =
        Examination.recentSamples(exam.status(node)).stream().filter(present).toList();
    return samples.size() < SUSTAINED
        ? 0
        : samples.stream().skip(samples.size() - SUSTAINED).mapToDouble(value).min().orElse(0);
  }
}
