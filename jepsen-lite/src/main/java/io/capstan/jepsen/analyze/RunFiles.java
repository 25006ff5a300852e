package io.capstan.jepsen.analyze;

import io.capstan.client.shell.CommandFailed;
import io.capstan.jepsen.checker.liveness.Noise;
import io.capstan.jepsen.history.Format;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.HistoryReader;
import io.capstan.jepsen.nemesis.Faults;
import io.capstan.jepsen.network.UnsupportedFaultException;
import io.capstan.jepsen.run.Facts;
import io.capstan.jepsen.run.FactsFile;
import io.capstan.jepsen.run.NoiseFile;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.PlanFile;
import io.capstan.jepsen.run.RunDirectory;
import io.capstan.jepsen.run.StoredRun;
import io.capstan.jepsen.workload.Workloads;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A reader of the files that {@code kv jepsen run} writes to a run directory. */
final class RunFiles {
  private static final String PLAN_HINT = "specify the plan.json of a run";

  private RunFiles() {}

  /** Returns the run directory at the path, or throws {@link CommandFailed} if there is none. */
  static RunDirectory directory(Path path) {
    if (!Files.isDirectory(path)) {
      String problem = Files.exists(path) ? " is not a directory" : " does not exist";
      throw CommandFailed.usage(path + problem, "specify a run directory");
    }
    return new RunDirectory(path);
  }

  /** Returns the latest run under {@code out} with this seed, or throws {@link CommandFailed}. */
  static RunDirectory newest(Path out, long seed) {
    try {
      return RunDirectory.newest(out, seed)
          .orElseThrow(() ->
              CommandFailed.usage(
                  "no run with seed %d found under %s".formatted(seed, out),
                  "specify its plan, or run: kv jepsen run --seed " + seed));
    } catch (IOException e) {
      throw CommandFailed.usage("cannot list " + out + ": " + e, "specify another --out");
    }
  }

  /** Reads a run, or throws {@link CommandFailed} if a file is missing or malformed. */
  static StoredRun read(RunDirectory directory) {
    Plan plan = readPlan(directory.plan());
    if (!Files.exists(directory.facts())) {
      throw CommandFailed.usage(
          "%s does not exist: the run did not finish".formatted(directory.facts()),
          "check its history alone: kv jepsen analyze " + directory.history());
    }
    Facts facts = InputFile.read(directory.facts(), "restore the file", FactsFile::read);
    History history =
        InputFile.read(
            directory.history(), "specify a complete, readable history", RunFiles::readHistory);
    Optional<Noise> noise =
        Files.exists(directory.noise())
            ? Optional.of(InputFile.read(directory.noise(), "restore the file", NoiseFile::read))
            : Optional.empty();
    return new StoredRun(plan, facts, facts.recorded(history.events()), noise);
  }

  /** Reads a history and pairs its events immediately, so that a pairing error names the file. */
  private static History readHistory(BufferedReader in) throws IOException {
    History history = HistoryReader.read(in, Format.CAPSTAN);
    var unused = history.operations();
    return history;
  }

  /** Reads a plan. Throws {@link CommandFailed} if it is malformed or has an unknown name. */
  static Plan readPlan(Path file) {
    Plan plan = InputFile.read(file, PLAN_HINT, PlanFile::read);
    try {
      var unused = Workloads.named(plan.workload());
      plan.steps().forEach(step -> Faults.requireKnown(step.fault()));
      return plan;
    } catch (IllegalArgumentException | UnsupportedFaultException e) {
      throw CommandFailed.usage(file + ": " + e.getMessage(), "see: kv jepsen faults");
    }
  }

  /**
   * Returns the fault schedule that best reproduces a run. Faults that target the leader stay as
   * planned; all others target the nodes and links that they hit in that run.
   */
  static List<Plan.Step> stepsToRepeat(StoredRun run, RunDirectory directory) {
    List<Plan.Step> planned = run.plan().steps();
    if (!Files.exists(directory.executedPlan())) {
      return planned;
    }
    List<Plan.Step> done = readPlan(directory.executedPlan()).steps();
    List<Plan.Step> steps = new ArrayList<>();
    for (int i = 0; i < planned.size(); i++) {
      boolean asPlanned = i >= done.size() || Faults.followsLeader(planned.get(i).fault());
      steps.add(asPlanned ? planned.get(i) : done.get(i));
    }
    return steps;
  }
}
