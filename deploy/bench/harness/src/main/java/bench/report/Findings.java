package bench.report;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The paragraphs of the Markdown report about warm-up, sustained cases and expiry. */
final class Findings {
  /** The counters are read at intervals, so prompt removal can seem this much too slow. */
  private static final double REMOVAL_SHARE_MIN = 0.8;

  /** A backlog that grows steadily doubles its peak, and one that is bounded keeps it. */
  private static final double PEAK_GROWTH_MAX = 1.5;

  /** The counters are polled, so a peak can read too low. */
  private static final double PEAK_ERROR_SECONDS = 1;

  private Findings() {}

  static List<String> of(List<Summary> summaries) {
    List<Comparison> sustained =
        Comparison.among(summaries).stream()
            .filter(each -> each.subject().benchmarkCase().sustained())
            .toList();
    return Stream.of(
            totals(summaries),
            sustained.stream().filter(Comparison::isOfCpu).map(Findings::cpu),
            sustained.stream().filter(each -> !each.isOfCommits()).flatMap(Findings::expiry),
            summaries.stream().flatMap(Findings::backlog),
            summaries.stream().flatMap(Findings::levelZeroFiles),
            summaries.stream().flatMap(Findings::unpaidWork),
            warmUp(summaries))
        .flatMap(paragraphs -> paragraphs)
        .toList();
  }

  private static Stream<String> totals(List<Summary> summaries) {
    return summaries.stream().anyMatch(each -> each.benchmarkCase().sustained())
        ? Stream.of(
            "The rates and CPU times of sustained cases are totals over all intervals, not medians.")
        : Stream.empty();
  }

  private static String cpu(Comparison comparison) {
    return format(
        "%s used %.1f microseconds of server CPU per put, which is **%s** times the %.1f of RocksDB"
            + " alone on three replicas.",
        comparison.subject().series().describe(),
        comparison.subject().microsPerOperation("server_cpu").orElse(0.0),
        comparison.serverCpuRatio().map(ratio -> format("%.2f", ratio)).orElse("unknown"),
        Comparison.REPLICAS * comparison.reference().microsPerOperation("server_cpu").orElse(0.0));
  }

  private static Stream<String> expiry(Comparison comparison) {
    double due = comparison.reference().throughput().median();
    return comparison.subject().overall("removed_s").stream()
        .map(removed ->
            format(
                "%s removed %,.0f rows per second, **%.2f** of the rate at which they expired%s.",
                comparison.subject().series().describe(),
                removed,
                removed / due,
                removed < REMOVAL_SHARE_MIN * due
                    ? ", so its ratio understates the cost of expiry at that rate"
                    : ""));
  }

  private static Stream<String> backlog(Summary summary) {
    if (summary.median("late_backlog_s").isEmpty()) {
      return Stream.empty();
    }
    double early = summary.median("early_backlog_s").orElse(0.0);
    double late = summary.median("late_backlog_s").orElseThrow();
    boolean grew = late > PEAK_GROWTH_MAX * early + PEAK_ERROR_SECONDS;
    return Stream.of(
        format(
            "%sIn %s, expired rows waited up to about %.0f s in the first half, and %.0f s in the second.",
            grew ? "Warning: the backlog grew. " : "", summary.series().describe(), early, late));
  }

  /** Shows the work that carries over between intervals, because it is not yet due. */
  private static Stream<String> levelZeroFiles(Summary summary) {
    String counts =
        summary.samples().stream()
            .flatMapToDouble(sample -> sample.number("level_zero_files").stream())
            .mapToObj(count -> format("%.0f", count))
            .collect(joining(", "));
    return counts.isEmpty()
        ? Stream.empty()
        : Stream.of(
            format(
                "Level-0 files of %s after each interval: %s.",
                summary.series().describe(), counts));
  }

  private static Stream<String> unpaidWork(Summary summary) {
    long intervals =
        summary.samples().stream()
            .filter(
                each -> each.number("debt_bytes").orElse(0) + each.number("hints").orElse(0) > 0)
            .count();
    return intervals == 0
        ? Stream.empty()
        : Stream.of(
            format(
                "Warning: %s still had compactions or hints pending after %d of its intervals.",
                summary.series().describe(), intervals));
  }

  private static Stream<String> warmUp(List<Summary> summaries) {
    List<Sample> leveled =
        summaries.stream()
            .flatMap(summary -> summary.samples().stream())
            .filter(sample -> sample.number("warm_up_s").isPresent())
            .toList();
    String times = list(leveled.stream().map(Findings::warmUpTimes));
    String capped =
        list(
            leveled.stream()
                .filter(sample -> sample.isSet("warm_up_capped"))
                .map(sample -> sample.series().describe()));
    return Stream.of(
            times.isEmpty() ? "" : "Seconds of warm-up (until the rate last rose): " + times + ".",
            capped.isEmpty()
                ? ""
                : "Warning: the warm-up reached --warm-up-max before the rate had leveled off: "
                    + capped
                    + ".")
        .filter(paragraph -> !paragraph.isEmpty());
  }

  private static String warmUpTimes(Sample sample) {
    return format(
        "%s %.0f (%.0f)",
        sample.series().describe(),
        sample.number("warm_up_s").orElse(0),
        sample.number("rising_s").orElse(0));
  }

  private static String list(Stream<String> items) {
    return items.distinct().collect(joining("; "));
  }

  @SuppressWarnings("AnnotateFormatMethod") // The harness is compiled without Error Prone's jar.
  private static String format(String pattern, Object... arguments) {
    return String.format(Locale.ROOT, pattern, arguments);
  }
}
