package io.capstan.jepsen.lab.command;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Table;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.failover.FailoverCommand;
import io.capstan.jepsen.lab.Commit;
import io.capstan.jepsen.lab.Installation;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.LabFiles;
import io.capstan.jepsen.lab.LabProcess;
import io.capstan.jepsen.lab.LabRun;
import io.capstan.jepsen.lab.LivenessLab;
import io.capstan.jepsen.lab.SeedRunner;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.lab.ShortRun;
import io.capstan.jepsen.upgrade.UpgradeCommand;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Ticker;
import io.capstan.util.JsonWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv lab} command, which lists the labs or runs one. */
@Command(
    name = "lab",
    description = "Runs a long test in the background, seed by seed, or lists the available labs.",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:all seeds had the expected outcome, or the background run started",
      "1:more seeds failed than the lab allows, or a seed timed out",
      "2:invalid command line or file",
      "5:another lab is writing to the same results file, or the run did not start",
    },
    footer = {
      "%nExamples:",
      "  kv lab                              list the labs",
      "  kv lab checker --seeds 1..20        20 seeds in the background, saved in lab-results",
      "  kv lab status",
      "  kv lab stop checker                 discards the seed in progress",
      "  kv lab checker --seeds 1..20 --resume",
      "  kv lab checker --short              one seed in at most 3 minutes; not saved"
    })
final class LabCommand implements Callable<Integer> {
  static final int UNEXPECTED_EXIT = 1;

  private final Terminal terminal;
  private final Labs labs;
  private final Installation installation;

  @Parameters(
      arity = "0..1",
      paramLabel = "NAME",
      description = "The lab to run. Omit to list the labs.")
  private @Nullable String name;

  @Option(
      names = "--seeds",
      paramLabel = "A..B",
      description = "Runs seeds A to B. Default: the range shown in the list of labs.")
  private @Nullable String seeds;

  @Option(
      names = "--resume",
      description = "Skips seeds that already have a result for this commit.")
  private boolean resume;

  @Option(
      names = "--require-liveness",
      description =
          "Fails a seed unless a healthy majority kept serving requests and no node exited.")
  private boolean requiresLiveness;

  @Option(names = "--foreground", description = "Runs in the foreground until done.")
  private boolean foreground;

  @Option(
      names = "--short",
      description = "Runs one shortened seed in the foreground without saving the result.")
  private boolean brief;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "The seed for --short. Default: derived from the clock.")
  private @Nullable Long seed;

  @Option(names = "--json", description = "Prints one JSON object per line.")
  private boolean json;

  @Option(
      names = "--work",
      hidden = true,
      description = "The working directory of a background run.")
  private @Nullable Path work;

  @Option(
      names = "--commit",
      hidden = true,
      description = "The commit that a background run was copied from.")
  private @Nullable String commit;

  @Mixin private ResultsFlag results = new ResultsFlag();

  private LabCommand(Terminal terminal, Labs labs, Installation installation) {
    this.terminal = terminal;
    this.labs = labs;
    this.installation = installation;
  }

  static CommandLine create(Terminal terminal, Labs labs, Installation installation) {
    return new CommandLine(new LabCommand(terminal, labs, installation))
        .addSubcommand(new LabStatusCommand(terminal, labs, installation))
        .addSubcommand(new LabTableCommand(terminal, labs, installation))
        .addSubcommand(new LabStopCommand(terminal, labs, installation))
        .addSubcommand(new FailoverCommand(terminal))
        .addSubcommand(new UpgradeCommand(terminal));
  }

  @Override
  public Integer call() {
    validateOptions();
    if (name == null) {
      return list();
    }
    Lab lab = labs.named(name);
    if (requiresLiveness && !(lab instanceof LivenessLab)) {
      throw usageError("the lab " + name + " has no liveness verdict", "omit --require-liveness");
    }
    Optional<String> missing = lab.missing();
    if (missing.isPresent()) {
      throw usageError("the lab " + name + " cannot run here", missing.get());
    }
    boolean passed = true;
    if (brief) {
      long chosen = seed == null ? Clocks.system().instant().getEpochSecond() : seed;
      passed = new ShortRun(runner(lab), terminal, json, ShortRun.LIMIT).run(chosen);
    } else if (foreground) {
      passed = new LabRun(runner(lab), files(), terminal, json).run(seeds(lab), resume);
    } else {
      detach(lab);
    }
    return passed ? Exit.OK.code() : UNEXPECTED_EXIT;
  }

  private void validateOptions() {
    boolean many = seeds != null || resume || foreground || results.isGiven();
    if (name == null && (many || brief || requiresLiveness || seed != null)) {
      throw usageError("no lab specified", "specify a lab; see: kv lab");
    }
    if (brief && many) {
      throw usageError(
          "--short runs one seed in the foreground and does not save the result",
          "omit --seeds, --resume, --foreground and --results");
    }
    if (seed != null && !brief) {
      throw usageError(
          "--seed requires --short", "to run one full seed, use --seeds " + seed + ".." + seed);
    }
    if (seed != null && seed < 0) {
      throw usageError("seed " + seed + " is negative", "use a seed of 0 or more");
    }
  }

  private static CommandFailed usageError(String problem, String hint) {
    return CommandFailed.usage(problem, hint);
  }

  private Seeds seeds(Lab lab) {
    return seeds == null ? lab.defaultSeeds() : Seeds.parse(seeds);
  }

  private LabFiles files() {
    LabFiles chosen = results.choose(String.valueOf(name), installation);
    return work == null ? chosen : new LabFiles(chosen.lab(), chosen.results(), work);
  }

  private String commit() {
    return commit == null ? Commit.of(installation) : commit;
  }

  private SeedRunner runner(Lab lab) {
    return new SeedRunner(
        lab, commit(), Ticker.system(), Clocks.system(), terminal.err(), requiresLiveness);
  }

  private List<String> flags() {
    List<String> flags = new ArrayList<>();
    if (resume) {
      flags.add("--resume");
    }
    if (requiresLiveness) {
      flags.add("--require-liveness");
    }
    return flags;
  }

  private void detach(Lab lab) {
    LabFiles files = files();
    Seeds chosen = seeds(lab);
    long pid =
        new LabProcess(files, Await.system(), terminal.environment())
            .start(installation, chosen, flags(), commit());
    if (json) {
      JsonWriter.print(
          terminal.out(),
          fields ->
              fields
                  .field("lab", lab.name())
                  .field("pid", pid)
                  .field("seeds", chosen.toString())
                  .field("results", files.results().toString())
                  .field("log", files.log().toString()));
      return;
    }
    terminal.out().printf("%s is running as process %d, seeds %s%n", lab.name(), pid, chosen);
    terminal.out().printf("results  %s%n", files.results());
    terminal.out().printf("log      %s%n", files.log());
    String where = results.isGiven() ? " --results " + files.results() : "";
    terminal.out().printf("follow   tail -f %s%n", files.log());
    terminal.out().printf("status   kv lab status %s%s%n", lab.name(), where);
    terminal.out().printf("stop     kv lab stop %s%s%n", lab.name(), where);
  }

  private int list() {
    if (json) {
      labs.each().forEach(this::print);
      return Exit.OK.code();
    }
    Table table = new Table("LAB", "SEEDS", "A SEED", "SHOWS");
    for (Lab lab : labs.each()) {
      String time = "about " + lab.typicalDuration().toSeconds() + " s";
      table.row(lab.name(), lab.defaultSeeds(), time, lab.description());
    }
    table.print(terminal.out());
    return Exit.OK.code();
  }

  private void print(Lab lab) {
    JsonWriter.print(
        terminal.out(),
        fields ->
            fields
                .field("lab", lab.name())
                .field("description", lab.description())
                .field("seeds", lab.defaultSeeds().toString())
                .field("seconds_per_seed", lab.typicalDuration().toSeconds()));
  }
}
