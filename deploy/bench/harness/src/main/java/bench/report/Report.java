package bench.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A program that summarizes results files. Arguments: {@code markdown|json|svg ROWS FILE...}, where
 * ROWS is a regular expression that selects the chart's rows. Results are compared only within a
 * file.
 */
public final class Report {
  private Report() {}

  public static void main(String[] arguments) {
    try {
      List<List<Summary>> runs = Stream.of(arguments).skip(2).map(Report::read).toList();
      List<String> lines =
          switch (arguments[0]) {
            case "svg" -> chart(runs, Pattern.compile(arguments[1]));
            case "json" -> runs.stream().flatMap(run -> JsonReport.of(run).stream()).toList();
            default ->
                runs.stream().map(run -> String.join("\n", MarkdownReport.of(run)) + "\n").toList();
          };
      lines.forEach(System.out::println);
    } catch (IllegalArgumentException e) {
      System.err.println("compare: " + e.getMessage());
      System.exit(2);
    }
  }

  private static List<Summary> read(String file) {
    try {
      return summarize(Files.readAllLines(Path.of(file)));
    } catch (IOException | NumberFormatException e) {
      throw new IllegalArgumentException(
          "cannot read results from " + file + ": " + e.getMessage(), e);
    }
  }

  static List<String> chart(List<List<Summary>> runs, Pattern rows) {
    return SvgChart.of(
        runs.stream()
            .flatMap(run -> Comparison.among(run).stream())
            .sorted(Comparator.comparing(Comparison::isOfCommits))
            .flatMap(comparison -> ChartRow.of(comparison).stream())
            .filter(row -> rows.matcher(row.heading() + ": " + row.text()).find())
            .toList());
  }

  static List<Summary> summarize(List<String> lines) throws IOException {
    List<Sample> samples = new ArrayList<>();
    for (String line : lines) {
      if (!line.isBlank()) {
        samples.add(Sample.parse(line));
      }
    }
    return Summary.of(samples);
  }
}
