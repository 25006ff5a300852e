package io.capstan.client.shell.admin.slow;

import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.Bytes;
import io.capstan.protocol.StageText;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.ResourceSample;
import io.capstan.v1.StageTime;
import io.capstan.v1.StageTime.Stage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/** The sentences below the list of slow requests. Pure. */
final class SlowSummary {
  private static final long LARGE_BYTES = 100_000;
  private static final int LARGE_KINDS_SHOWN = 3;
  private static final float BUSY_CPU = 0.9f;

  private SlowSummary() {}

  /** Describes the longest stage and its node. There must be at least one request. */
  static String mostTime(List<Slow> requests) {
    Map<Stage, Long> totals = new EnumMap<>(Map.of(Stage.STAGE_UNSPECIFIED, 0L));
    for (Slow slow : requests) {
      slow.request()
          .getStagesList()
          .forEach(time -> totals.merge(time.getStage(), time.getMicros(), Long::sum));
    }
    var top = Collections.max(totals.entrySet(), Map.Entry.comparingByValue());
    long all = totals.values().stream().mapToLong(Long::longValue).sum();
    return "The longest stage was %s, with %d%% of the time, %s."
        .formatted(
            StageText.name(top.getKey()),
            100 * top.getValue() / Math.max(1, all),
            Bytes.visible(place(requests, top.getKey())));
  }

  private static String place(List<Slow> requests, Stage stage) {
    return switch (stage) {
      case STAGE_REPLICATION -> "mostly " + longest(requests, stage, SlowSummary::link);
      case STAGE_LOCK_WAIT -> "mostly " + longest(requests, stage, (slow, time) -> row(slow));
      default ->
          "mostly on "
              + longest(
                  requests,
                  stage,
                  (slow, time) ->
                      time.getWaitedFor().isEmpty() ? slow.node() : time.getWaitedFor());
    };
  }

  private static String link(Slow slow, StageTime time) {
    return "on "
        + slow.node()
        + (time.getWaitedFor().isEmpty() ? "" : " waiting for " + time.getWaitedFor());
  }

  private static String row(Slow slow) {
    if (slow.request().getKeyspacesCount() == 0) {
      return "on " + slow.node();
    }
    return (slow.request().hasKey() ? "for the key '" + slow.key() + "' " : "")
        + "in keyspace "
        + slow.request().getKeyspaces(0);
  }

  /** Groups the time in a stage by a description, and returns that of the largest group. */
  private static String longest(
      List<Slow> requests, Stage stage, BiFunction<Slow, StageTime, String> description) {
    Map<String, Long> totals = new TreeMap<>(Map.of(requests.get(0).node(), 0L));
    for (Slow slow : requests) {
      for (StageTime time : slow.request().getStagesList()) {
        if (time.getStage() == stage) {
          totals.merge(description.apply(slow, time), time.getMicros(), Long::sum);
        }
      }
    }
    return Collections.max(totals.entrySet(), Map.Entry.comparingByValue()).getKey();
  }

  /** Names the kinds of large requests, which can delay all others on their nodes. */
  static Optional<String> large(String opening, List<Slow> requests) {
    Map<String, List<Slow>> byKind =
        requests.stream()
            .filter(slow -> slow.request().getBytes() >= LARGE_BYTES)
            .collect(Collectors.groupingBy(Slow::kind, TreeMap::new, Collectors.toList()));
    String kinds =
        byKind.values().stream()
            .sorted(Comparator.comparingLong(SlowSummary::bytes).reversed())
            .limit(LARGE_KINDS_SHOWN)
            .map(SlowSummary::size)
            .collect(Collectors.joining("; "));
    return kinds.isEmpty() ? Optional.empty() : Optional.of(opening + ": " + kinds + ".");
  }

  private static long bytes(List<Slow> requests) {
    return requests.stream().mapToLong(slow -> slow.request().getBytes()).sum();
  }

  private static String size(List<Slow> ofOneKind) {
    return String.format(
        Locale.ROOT,
        "%s (%d, with %,d rows and %s in total)",
        ofOneKind.get(0).kind(),
        ofOneKind.size(),
        ofOneKind.stream().mapToLong(slow -> slow.request().getRows()).sum(),
        ByteSizes.text(bytes(ofOneKind)));
  }

  /** Names the nodes whose machines have no CPU to spare at present. */
  static Optional<String> busyMachines(Map<String, GetNodeStatusResponse> statuses) {
    List<String> busy = new ArrayList<>();
    statuses.forEach((node, status) -> {
      List<ResourceSample> samples = status.getResourcesList();
      float cpu = samples.isEmpty() ? 0 : samples.get(samples.size() - 1).getMachineCpu();
      if (cpu >= BUSY_CPU) {
        busy.add("%s (%d%%)".formatted(node, Math.round(100 * cpu)));
      }
    });
    return busy.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "The CPUs are now saturated on %s, which lengthens every stage."
                .formatted(String.join(", ", busy)));
  }

  /** Explains an empty list, given the statuses of at least one node that records slow requests. */
  static String nothingRecorded(Map<String, GetNodeStatusResponse> statuses) {
    Map<String, List<String>> nodes = new TreeMap<>();
    statuses.forEach((node, status) -> {
      long micros = status.getSlowRequestMicros();
      nodes
          .computeIfAbsent(micros == 0 ? "off" : StageText.millis(micros), k -> new ArrayList<>())
          .add(node);
    });
    String thresholds =
        nodes.entrySet().stream()
            .map(each ->
                each.getKey()
                    + (nodes.size() == 1 ? "" : " on " + String.join(", ", each.getValue())))
            .collect(Collectors.joining("; "));
    return "The threshold is %s. To change it for a while, run: kv admin setting log-slow-requests=5ms --for 10m"
        .formatted(thresholds);
  }
}
