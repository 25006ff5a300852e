package io.capstan.jepsen.analyze;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Durations;
import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.network.UnsupportedFaultException;
import io.capstan.jepsen.network.docker.DockerException;
import io.capstan.jepsen.report.Report;
import io.capstan.jepsen.run.Harness;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.RefusedPlanException;
import io.capstan.jepsen.run.RunDirectory;
import io.capstan.jepsen.run.RunResult;
import io.capstan.jepsen.run.Stores;
import io.capstan.jepsen.workload.Guarantee;
import io.capstan.runtime.Clocks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options for the output directory and for the configuration of the store under test. */
final class StoreFlags {
  @Option(
      names = "--out",
      paramLabel = "DIR",
      defaultValue = "jepsen-runs",
      description = "Parent directory of the run directories. Default: ${DEFAULT-VALUE}.")
  private Path out = Path.of("jepsen-runs");

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = Durations.class,
      description =
          "Request timeout. Default: 2s; 3s with regions, or 5s for their transactions; 20s with stall faults. A timed-out write has an unknown outcome.")
  private @Nullable Duration timeout;

  @Option(
      names = "--server-faults",
      split = ",",
      paramLabel = "NAME",
      description =
          "Enables this injected bug in Capstan, to test the harness. Not included in releases.")
  private List<String> serverFaults = new ArrayList<>();

  @Option(
      names = "--faults-jar",
      paramLabel = "FILE",
      description = "The jar with the injected bugs. Default: the one in the checkout.")
  private @Nullable Path faultsJar;

  @Option(
      names = "--server-lib",
      paramLabel = "DIR",
      description = "Runs the servers from the lib directory of another Capstan release.")
  private @Nullable Path serverLib;

  Path out() {
    return out;
  }

  /** A completed run. */
  record CompletedRun(RunDirectory directory, RunResult result) {
    /** Returns the command line that replays this run. */
    String replayCommand() {
      return replayCommand(directory);
    }

    static String replayCommand(RunDirectory directory) {
      return "kv jepsen replay " + directory.plan();
    }
  }

  /**
   * Executes a plan in a new directory and writes its report there.
   *
   * @param promised the guarantees required of every lane, or empty for those that the store
   *     promises
   * @param needsVerdict see {@link Harness#needsVerdict}
   * @throws CommandFailed if the plan cannot be run on this machine or its files cannot be written
   */
  CompletedRun execute(
      Terminal terminal,
      Plan plan,
      Optional<Set<Guarantee>> promised,
      Sufficiency enough,
      boolean needsVerdict) {
    try {
      Stores stores =
          Stores.of(
              plan,
              serverJvm(),
              serverFaults,
              Optional.ofNullable(faultsJar),
              timeout == null ? Stores.defaultTimeout(plan) : timeout);
      Harness harness =
          new Harness(
              stores,
              promised,
              enough,
              Runtime.getRuntime().maxMemory(),
              Harness.release() + (serverLib == null ? "" : ", servers from " + serverLib),
              terminal::say,
              needsVerdict,
              true);
      RunDirectory directory = RunDirectory.create(out, plan, Clocks.system().instant());
      RunResult result = harness.run(plan, directory, Clocks.system().instant());
      Report.write(result, CompletedRun.replayCommand(directory), directory.root());
      return new CompletedRun(directory, result);
    } catch (RefusedPlanException | UnsupportedFaultException | DockerException e) {
      throw CommandFailed.usage(String.valueOf(e.getMessage()), "see: kv jepsen run --help");
    } catch (NotDirectoryException e) {
      throw CommandFailed.usage(
          "--out is " + out + ", which is a file", "specify a directory or a new name");
    } catch (IOException e) {
      throw CommandFailed.usage("cannot save the run: " + e, "specify another --out");
    }
  }

  private ServerJvm serverJvm() {
    if (serverLib == null) {
      return ServerJvm.ofThisProcess();
    }
    if (!Files.isRegularFile(serverLib.resolve("kv.jar"))) {
      throw CommandFailed.usage(
          "--server-lib is " + serverLib + ", which has no kv.jar",
          "specify the lib directory of a release");
    }
    return ServerJvm.ofThisProcess()
        .withClasses(serverLib.toAbsolutePath().resolve("*").toString());
  }
}
