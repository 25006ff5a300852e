package bench.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.function.ToDoubleFunction;

/**
 * The report of {@code deploy/bench/hooks}: for each measure, the median of its value with a hook
 * divided by its value without, and the 95% confidence interval. Argument: the results file.
 */
public final class HookGains {
  private static final String HEADING =
      """
      | hooks | case | pairs | throughput | p50 | p99 | server CPU per operation | wake-ups per operation |
      | --- | --- | ---: | ---: | ---: | ---: | ---: | ---: |
      """;

  private static final List<ToDoubleFunction<Sample>> MEASURES =
      List.of(
          Sample::throughput,
          sample -> sample.number("p50_us").orElseThrow(),
          sample -> sample.number("p99_us").orElseThrow(),
          sample -> perOperation(sample, "server_cpu"),
          sample -> perOperation(sample, "wakeups_s"));

  private record Pair(Sample on, Sample off) {
    static Pair of(Sample first, Sample second) {
      return first.series().side().equals("on") ? new Pair(first, second) : new Pair(second, first);
    }

    String trial() {
      Sample.Case measured = on.benchmarkCase();
      return "%s | %s, %d in flight"
          .formatted(on.fields().get("hooks"), measured.describe(), measured.inFlight());
    }

    double ratio(ToDoubleFunction<Sample> measure) {
      return measure.applyAsDouble(on) / measure.applyAsDouble(off);
    }
  }

  private HookGains() {}

  public static void main(String[] arguments) throws IOException {
    System.out.println(table(Files.readAllLines(Path.of(arguments[0]))));
  }

  /** Returns a Markdown table of result lines, of which each two are a pair. */
  static String table(List<String> lines) throws IOException {
    Map<String, List<Pair>> trials = new LinkedHashMap<>();
    for (int i = 0; i + 1 < lines.size(); i += 2) {
      Pair pair = Pair.of(Sample.parse(lines.get(i)), Sample.parse(lines.get(i + 1)));
      trials.computeIfAbsent(pair.trial(), trial -> new ArrayList<>()).add(pair);
    }
    StringBuilder table = new StringBuilder(HEADING);
    trials.forEach((trial, pairs) -> table.append(row(trial, pairs)));
    return table.toString();
  }

  /** Divides a rate by the throughput. An idle cluster's rate is used as it is. */
  private static double perOperation(Sample sample, String field) {
    double rate = sample.number(field).orElseThrow();
    return sample.benchmarkCase().isIdle() ? rate : rate / sample.throughput();
  }

  private static String row(String trial, List<Pair> pairs) {
    StringJoiner row = new StringJoiner(" | ", "| ", " |\n").add(trial).add("" + pairs.size());
    for (ToDoubleFunction<Sample> measure : MEASURES) {
      row.add(
          Spread.confidenceInterval(
                  pairs.stream().mapToDouble(pair -> pair.ratio(measure)).filter(Double::isFinite))
              .map(HookGains::describe)
              .orElse("too few"));
    }
    return row.toString();
  }

  private static String describe(Spread ratio) {
    return String.format(Locale.ROOT, "%.2f (%.2f–%.2f)", ratio.median(), ratio.min(), ratio.max());
  }
}
