package io.capstan.jepsen.lab.power;

import io.capstan.client.CapstanClient;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.power.DiskFormat;
import io.capstan.jepsen.power.LoopDisk;
import io.capstan.runtime.Randoms;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A lab that switches off the power at each {@link Step} while clients write. The nodes must start
 * again without an operator, and neither they nor a completed backup may lose an acknowledged
 * write.
 */
public final class PowerLab implements Lab {
  private static final List<Step> BRIEF = List.of(Step.FORMATION, Step.ELECTION, Step.AFTER_BACKUP);

  /** Copies take long enough to be interrupted, rebuilds end soon, and logs are purged often. */
  private static final Map<String, String> SETTINGS =
      Map.of(
          "storage-background-rate", "8MiB",
          "timeout-request-max", "10s",
          "raft-log-flush-bytes", "2MiB");

  @Override
  public String name() {
    return "power";
  }

  @Override
  public String description() {
    return "power failures on ext4 and XFS lose no writes and need no operator";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofSeconds(400);
  }

  @Override
  public Seeds defaultSeeds() {
    return new Seeds(1, 2);
  }

  @Override
  public Optional<String> missing() {
    return PoweredCluster.missing();
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context)
      throws IOException, InterruptedException {
    List<Step> steps =
        Optional.ofNullable(System.getenv("KV_POWER_STEPS"))
            .map(Step::parse)
            .orElse(brief ? BRIEF : List.of(Step.values()));
    DiskFormat format = PoweredCluster.format(seed);
    Path directory = context.directory().toAbsolutePath();
    try (LoopDisk backups = LoopDisk.create(format, directory.resolve("backups"));
        PoweredCluster powered =
            PoweredCluster.create(format, directory, ServerJvm.ofThisProcess(), SETTINGS)) {
      Failures failures = new Failures(powered, Randoms.seeded(seed), context.progress());
      if (steps.contains(Step.FORMATION)) {
        announce(Step.FORMATION, steps, context);
        NodeSteps.duringFormation(powered.nodes(), failures);
      }
      try (LabCluster cluster = new LabCluster(powered.nodes(), CapstanClient.builder());
          Inserts inserts = new Inserts(cluster.client())) {
        PowerRun run = new PowerRun(cluster, backups, inserts, failures);
        for (Step step : steps.stream().filter(step -> step != Step.FORMATION).toList()) {
          announce(step, steps, context);
          run.perform(step);
        }
        context.progress().accept("reading all rows");
        run.check();
        return failures.outcome(inserts.acknowledged(), format.word(), steps.size());
      }
    }
  }

  private static void announce(Step step, List<Step> steps, LabContext context) {
    context
        .progress()
        .accept(
            "failure %d of %d: %s"
                .formatted(steps.indexOf(step) + 1, steps.size(), step.description()));
  }
}
