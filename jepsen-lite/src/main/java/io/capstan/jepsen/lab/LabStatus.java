package io.capstan.jepsen.lab;

import io.capstan.util.JsonWriter;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The status of a lab's latest run.
 *
 * @param running whether the run is in progress
 * @param done the latest result of each completed seed
 * @param objections the reasons why those results fail the lab
 */
public record LabStatus(
    String lab, RunState run, boolean running, List<ResultLine> done, List<String> objections) {
  public LabStatus {
    done = List.copyOf(done);
    objections = List.copyOf(objections);
  }

  /** Returns the status, or empty if the lab has never run or its files were removed. */
  public static Optional<LabStatus> of(Lab lab, LabFiles files) {
    return RunState.read(files.state()).map(run -> of(lab, files, run));
  }

  private static LabStatus of(Lab lab, LabFiles files, RunState run) {
    // Check this first, so that all results are seen if the run ends concurrently.
    boolean running = ResultsFile.isOpen(files.results());
    List<ResultLine> lines = ResultsFile.read(files.results());
    List<ResultLine> done = List.copyOf(run.latestResults(lab.name(), lines).values());
    return new LabStatus(lab.name(), run, running, done, lab.objections(done));
  }

  /** Returns true if the lab has not failed and the run is in progress or complete. */
  public boolean isHealthy() {
    return objections.isEmpty() && (running || done.size() == run.seeds().count());
  }

  public String state() {
    if (running) {
      return "process " + run.pid();
    }
    return done.size() == run.seeds().count() ? "finished" : "ended early";
  }

  public String progress() {
    return done.size() + " of " + run.seeds().count();
  }

  public String verdicts() {
    return verdicts(done, objections);
  }

  /** Returns the count of each verdict, followed by the reasons for failure. */
  static String verdicts(Collection<ResultLine> lines, List<String> objections) {
    String counts =
        counts(lines).entrySet().stream()
            .map(count -> count.getValue() + " " + count.getKey())
            .collect(Collectors.joining(", "));
    return Stream.concat(Stream.of(counts), objections.stream()).collect(Collectors.joining("; "));
  }

  private static Map<String, Long> counts(Collection<ResultLine> lines) {
    return lines.stream()
        .collect(
            Collectors.groupingBy(
                line -> line.outcome().verdict(), TreeMap::new, Collectors.counting()));
  }

  public void write(JsonWriter json) {
    json.field("lab", lab)
        .field("running", running)
        .fieldIf(running, "pid", run.pid())
        .field("commit", run.commit())
        .field("seeds", run.seeds().toString())
        .field("done", done.size())
        .field("of", run.seeds().count())
        .array("objections", objections)
        .map("verdicts", counts(done));
  }
}
