package bench.report;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The benchmark report in Markdown. For each Capstan configuration, a table compares throughput
 * with other stores or with the baseline commit. Two final tables list the costs and the medians of
 * all cases.
 */
final class MarkdownReport {
  /** Other processes may use this many cores before the report warns about them. */
  private static final double NOISE_CORES = 0.25;

  private final List<String> lines = new ArrayList<>();

  private MarkdownReport() {}

  static List<String> of(List<Summary> summaries) {
    MarkdownReport report = new MarkdownReport();
    List<Summary> loaded =
        summaries.stream().filter(summary -> summary.benchmarkCase().hasThroughput()).toList();
    report.addComparisons(Comparison.among(loaded).stream().filter(c -> !c.isOfCpu()).toList());
    report.addCosts(summaries);
    if (!loaded.isEmpty()) {
      report.addDetails(loaded);
    }
    Findings.of(summaries).forEach(paragraph -> report.lines.addAll(List.of("", paragraph)));
    report.addOtherUsage(summaries);
    report.addNoiseWarning(summaries);
    return report.lines;
  }

  private void addComparisons(List<Comparison> all) {
    for (List<Comparison> table :
        group(all, c -> List.<Object>of(c.subject().series(), c.isOfCommits()))) {
      if (table.get(0).isOfCommits()) {
        addCommits(table);
      } else {
        addPeers(table);
      }
      lines.add("");
    }
  }

  private void addPeers(List<Comparison> table) {
    List<String> peers = table.stream().map(MarkdownReport::peer).distinct().toList();
    List<String> header = new ArrayList<>(List.of(table.get(0).subject().series().label()));
    peers.forEach(peer -> header.addAll(List.of(peer, "ratio")));
    addHeader(
        "Operations per second (p99), and the first store's ratio to each other one.", header);
    for (List<Comparison> row : group(table, comparison -> comparison.subject().benchmarkCase())) {
      List<String> cells = new ArrayList<>(List.of(rateAndLatency(row.get(0).subject())));
      for (String peer : peers) {
        Optional<Comparison> match = row.stream().filter(c -> peer(c).equals(peer)).findFirst();
        cells.add(match.map(c -> rateAndLatency(c.reference())).orElse(""));
        cells.add(match.map(MarkdownReport::ratio).orElse(""));
      }
      addRow(row.get(0).subject(), cells);
    }
  }

  private void addCommits(List<Comparison> table) {
    Sample.Series candidate = table.get(0).subject().series();
    addHeader(
        candidate.label() + ": median operations per second (range), and candidate / baseline.",
        List.of(
            "baseline " + table.get(0).reference().series().build(),
            "candidate " + candidate.build(),
            "ratio",
            "ratios by round",
            "server CPU per op, ratio"));
    for (Comparison row : table) {
      addRow(
          row.subject(),
          List.of(
              rateAndRange(row.reference()),
              rateAndRange(row.subject()),
              ratio(row),
              row.ratiosByRound().map(s -> fixed(s.min(), 2) + "-" + fixed(s.max(), 2)).orElse(""),
              row.serverCpuRatio().map(ratio -> fixed(ratio, 2)).orElse("")));
    }
  }

  private void addCosts(List<Summary> summaries) {
    if (summaries.stream().allMatch(summary -> costsOf(summary).isEmpty())) {
      return;
    }
    List<Comparison> commits =
        Comparison.among(summaries).stream().filter(Comparison::isOfCommits).toList();
    List<String> header = new ArrayList<>(List.of("store", "cost", "runs", "median (range)"));
    if (!commits.isEmpty()) {
      header.addAll(List.of("baseline", "ratio"));
    }
    addHeader("Costs, for which lower is better.", header);
    for (Summary row : summaries) {
      if (commits.stream().noneMatch(c -> c.reference().equals(row))) {
        costsOf(row).forEach(cost -> addCost(row, cost, commits));
      }
    }
    lines.add("");
  }

  private void addCost(Summary row, Cost cost, List<Comparison> commits) {
    String runs = Integer.toString(row.samples().size());
    List<String> cells =
        new ArrayList<>(
            List.of(row.series().describe(), cost.title, runs, costAndRange(row, cost)));
    if (!commits.isEmpty()) {
      Optional<Comparison> match =
          commits.stream().filter(c -> c.subject().equals(row)).findFirst();
      cells.add(match.map(c -> costAndRange(c.reference(), cost)).orElse(""));
      cells.add(match.flatMap(c -> c.costRatio(cost)).map(MarkdownReport::bold).orElse(""));
    }
    addRow(row, cells);
  }

  private static List<Cost> costsOf(Summary summary) {
    return Stream.of(Cost.values()).filter(cost -> summary.cost(cost).isPresent()).toList();
  }

  private void addDetails(List<Summary> summaries) {
    addHeader(
        "Medians of all cases. CPU time is in microseconds per operation.",
        List.of("store", "runs", "ops/s (range)", "p50 ms", "p99 ms", "server CPU", "client CPU"));
    for (Summary row : summaries) {
      addRow(
          row,
          List.of(
              row.series().describe(),
              Integer.toString(row.samples().size()),
              rateAndRange(row),
              row.median("p50_us").map(micros -> fixed(micros / 1000, 2)).orElse(""),
              row.median("p99_us").map(micros -> fixed(micros / 1000, 1)).orElse(""),
              row.microsPerOperation("server_cpu").map(micros -> fixed(micros, 1)).orElse(""),
              row.microsPerOperation("client_cpu").map(micros -> fixed(micros, 1)).orElse("")));
    }
  }

  private void addOtherUsage(List<Summary> summaries) {
    Spread.of(
            summaries.stream()
                .flatMap(summary -> summary.samples().stream())
                .flatMapToDouble(sample -> sample.number("other_cpu").stream()))
        .map(cores -> fixed(Math.max(0, cores.median()), 2))
        .ifPresent(cores ->
            lines.addAll(
                List.of(
                    "",
                    "Waiting clusters and other processes used a median of " + cores + " cores.")));
  }

  private void addNoiseWarning(List<Summary> summaries) {
    long noisy =
        summaries.stream()
            .flatMap(summary -> summary.samples().stream())
            .filter(
                s -> s.number("other_cpu").orElse(0) + s.number("steal").orElse(0) > NOISE_CORES)
            .count();
    if (noisy > 0) {
      lines.add("");
      lines.add(
          "Warning: other work used over " + NOISE_CORES + " cores in " + noisy + " of the runs.");
    }
  }

  private void addHeader(String caption, List<String> columns) {
    lines.add(caption);
    lines.add("");
    lines.add("| work | in flight | " + String.join(" | ", columns) + " |");
    lines.add("| --- | ---: |" + " ---: |".repeat(columns.size()));
  }

  private void addRow(Summary summary, List<String> cells) {
    Sample.Case work = summary.benchmarkCase();
    lines.add(
        "| "
            + work.describe()
            + " | "
            + (work.hasThroughput() ? Integer.toString(work.inFlight()) : "")
            + " | "
            + String.join(" | ", cells)
            + " |");
  }

  private static String peer(Comparison comparison) {
    return comparison.reference().series().label();
  }

  private static String ratio(Comparison comparison) {
    return comparison
        .pairedRatio()
        .map(s -> bold(s.median()) + " (95%: " + fixed(s.min(), 2) + "-" + fixed(s.max(), 2) + ")")
        .or(() -> comparison.ratio().map(ratio -> bold(ratio) + range(comparison)))
        .orElse("none served");
  }

  /** Returns the range of a sustained case's ratios, which has no confidence interval. */
  private static String range(Comparison comparison) {
    return comparison
        .ratiosByRound()
        .filter(unused -> comparison.subject().benchmarkCase().sustained())
        .map(s -> " (intervals: " + fixed(s.min(), 2) + "-" + fixed(s.max(), 2) + ")")
        .orElse("");
  }

  private static String bold(double ratio) {
    return "**" + fixed(ratio, 2) + "**";
  }

  private static String rateAndLatency(Summary summary) {
    return fixed(summary.throughput().median(), 0)
        + summary.median("p99_us").map(micros -> " (" + fixed(micros / 1000, 0) + " ms)").orElse("")
        + problems(summary);
  }

  private static String rateAndRange(Summary summary) {
    return medianAndRange(summary, summary.throughput(), 0);
  }

  private static String costAndRange(Summary summary, Cost cost) {
    return summary
        .cost(cost)
        .map(spread -> medianAndRange(summary, spread, cost.decimals))
        .orElse("");
  }

  private static String medianAndRange(Summary summary, Spread spread, int decimals) {
    String range = " (" + fixed(spread.min(), decimals) + "-" + fixed(spread.max(), decimals) + ")";
    return fixed(spread.median(), decimals)
        + (summary.samples().size() > 1 ? range : "")
        + problems(summary);
  }

  private static String problems(Summary summary) {
    long errors = summary.total("errors");
    long misses = summary.total("misses");
    return (errors > 0 ? String.format(Locale.ROOT, ", %,d failed", errors) : "")
        + (misses > 0 ? String.format(Locale.ROOT, ", %,d not found", misses) : "");
  }

  private static String fixed(double value, int decimals) {
    return String.format(Locale.ROOT, "%,." + decimals + "f", value);
  }

  private static Collection<List<Comparison>> group(
      List<Comparison> comparisons, Function<Comparison, Object> key) {
    return comparisons.stream().collect(groupingBy(key, LinkedHashMap::new, toList())).values();
  }
}
