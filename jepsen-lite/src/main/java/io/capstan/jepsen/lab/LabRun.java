package io.capstan.jepsen.lab;

import io.capstan.client.shell.Terminal;
import io.capstan.jepsen.cluster.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A foreground run that executes seeds sequentially and saves each result when its seed ends.
 *
 * @param json whether to print results as stored, instead of as human-readable summaries
 */
public record LabRun(SeedRunner attempt, LabFiles files, Terminal terminal, boolean json) {

  /**
   * Runs the given seeds.
   *
   * @param resume whether to skip seeds that already have a result for this commit
   * @return true if the lab passed, taking skipped seeds into account
   */
  public boolean run(Seeds seeds, boolean resume) {
    try (ResultsFile results = ResultsFile.open(files.results())) {
      List<ResultLine> before = results.lines();
      RunState state =
          new RunState(
              ProcessHandle.current().pid(), seeds, attempt.commit(), resume ? 0 : before.size());
      state.write(files.state());
      Map<Long, ResultLine> done = state.latestResults(files.lab(), before);
      warnIfDirty(done);
      say(
          "%s, seeds %s at commit %s, %d already done"
              .formatted(lab(), seeds, commit(), done.size()));
      seeds.stream().filter(seed -> !done.containsKey(seed)).forEach(seed -> run(seed, results));
      return finish(state.latestResults(files.lab(), results.lines()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String lab() {
    return attempt.lab().name();
  }

  private String commit() {
    return attempt.commit();
  }

  private void warnIfDirty(Map<Long, ResultLine> done) {
    if (commit().endsWith(Commit.DIRTY) && !done.isEmpty()) {
      terminal.warn(
          "the existing results for " + commit() + " may come from different uncommitted changes");
    }
  }

  private void run(long seed, ResultsFile results) {
    var unused =
        attempt.withOneRerun(number -> Optional.of(runOnce(seed, number, results)), this::say);
  }

  private ResultLine runOnce(long seed, int number, ResultsFile results) {
    Path directory = number == 1 ? files.directory(seed) : files.rerunDirectory(seed);
    try {
      Directories.makeEmpty(directory);
      LabContext context =
          new LabContext(directory, text -> say("%s seed %d: %s".formatted(lab(), seed, text)));
      ResultLine line = attempt.run(seed, false, number, context);
      results.append(line);
      show(line, directory);
      if (!attempt.lab().keepsFiles(line)) {
        Directories.remove(directory);
      }
      return line;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void show(ResultLine line, Path directory) {
    if (json) {
      terminal.out().println(line.json());
      terminal.out().flush();
    } else {
      say(line.summary());
    }
    if (attempt.lab().keepsFiles(line)) {
      say("    files kept in " + directory);
    }
  }

  private void say(String line) {
    terminal.say(line);
  }

  private boolean finish(Map<Long, ResultLine> done) {
    List<String> objections = new ArrayList<>(attempt.lab().objections(done.values()));
    // A resumed run includes seeds that may have run without the requirement.
    long unavailable =
        done.values().stream().filter(line -> !LabLiveness.isValid(line.outcome())).count();
    if (attempt.requiresLiveness() && unavailable > 0) {
      objections.add(unavailable + " without liveness");
    }
    String verdicts = LabStatus.verdicts(done.values(), objections);
    say("%s: %d seeds, %s".formatted(lab(), done.size(), verdicts));
    return objections.isEmpty();
  }
}
