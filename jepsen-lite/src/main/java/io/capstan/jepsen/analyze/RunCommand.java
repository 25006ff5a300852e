package io.capstan.jepsen.analyze;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.local.RegionLayout;
import io.capstan.client.shell.output.Amounts;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.Planner;
import io.capstan.jepsen.run.Schedule;
import io.capstan.jepsen.run.Sizing;
import io.capstan.jepsen.run.Stores;
import io.capstan.jepsen.store.capstan.CapstanTarget;
import io.capstan.jepsen.store.etcd.EtcdTarget;
import io.capstan.jepsen.workload.Workloads;
import io.capstan.runtime.Randoms;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code kv jepsen run} command, which runs a workload under faults and checks the history. */
@Command(
    name = "run",
    description = "Starts a store, runs a workload under faults, and checks the client history.",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:VALID: every guarantee held",
      "1:INVALID: a guarantee was violated",
      "2:invalid command line, or a fault is not supported here",
      "4:UNKNOWN: too few operations, or a checker limit was reached",
      "5:the store did not start, or is too slow for a verdict",
    },
    footer = {
      "%nExamples:",
      "  kv jepsen run --workload register --nemesis partition-leader --seconds 30 --seed 1",
      "  kv jepsen run --workload counter --nemesis kill-leader,pause --lanes strong",
      "  kv jepsen run --nemesis disk-hang-leader --lanes strong --require-liveness",
      "  kv jepsen run --regions eu=2,us=2,ap=2 --workload session --nemesis partition-region",
    })
final class RunCommand implements Callable<Integer> {
  private static final int ETCD_LANES = 2;

  private final Terminal terminal;
  private final Sizing sizing = new Sizing(Runtime.getRuntime().availableProcessors());

  @Mixin private RunFlags flags = new RunFlags();

  @Option(
      names = "--workload",
      paramLabel = "W",
      defaultValue = "register",
      description = "The workload: one of ${COMPLETION-CANDIDATES}.",
      completionCandidates = WorkloadNames.class)
  private String workload = "register";

  @Option(
      names = "--nemesis",
      split = ",",
      paramLabel = "FAULT",
      description = "Faults to inject in turn, or none. See kv jepsen faults.")
  private List<String> nemesis = new ArrayList<>();

  @Option(
      names = "--lanes",
      split = ",",
      paramLabel = "LANE",
      description =
          "The lanes (ways of using the store) to test. Default: all but the opt-in ones.")
  private List<String> lanes = new ArrayList<>();

  @Option(
      names = "--target",
      defaultValue = "capstan",
      description = "The store: ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.",
      completionCandidates = Targets.class)
  private String target = "capstan";

  @Option(
      names = "--backend",
      description =
          "Network fault backend: ${COMPLETION-CANDIDATES}. Default: proxy; netns for etcd.",
      completionCandidates = Backends.class)
  private @Nullable String backend;

  @Option(
      names = "--nodes",
      description =
          "Number of nodes. Default: 5, or 3 with fewer than four CPUs if the faults allow it.")
  private @Nullable Integer nodes;

  @Option(
      names = "--regions",
      paramLabel = "LAYOUT",
      description =
          "Places nodes and clients in distant regions, such as eu=3,us=3,ap=3. Leaders prefer the first.")
  private @Nullable String regions;

  @Option(
      names = "--processes",
      description = "Clients per lane. Default: 20, or as few as 5 with few CPUs and many lanes.")
  private @Nullable Integer processes;

  @Option(
      names = "--rate",
      defaultValue = "150",
      description = "Maximum requests per second per lane. Default: ${DEFAULT-VALUE}.")
  private int rate = 150;

  @Option(
      names = "--seconds",
      converter = Amounts.InSeconds.class,
      paramLabel = "S",
      defaultValue = "30",
      description = "Minimum duration of the workload. Default: ${DEFAULT-VALUE}.")
  private int seconds = 30;

  @Option(
      names = "--seed",
      description = "Seed for all random choices. Default: a new seed, which is printed.")
  private @Nullable Long seed;

  RunCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    return flags.run(terminal, extendIfTooShort(plan()), /* needsVerdict= */ true);
  }

  /** Extends a plan that is too short for a verdict, or rejects it if that is not possible. */
  private Plan extendIfTooShort(Plan plan) {
    Plan fitted =
        new Planner(plan, laneCount(), flags.sufficiency())
            .atPlannedRate()
            .orElseThrow(() ->
                CommandFailed.usage(
                    "%d s at %d requests per second is too short for a verdict"
                        .formatted(seconds, rate),
                    "increase --rate or --seconds"));
    if (!fitted.equals(plan)) {
      terminal.say(
          "%d s is too short for a verdict at this rate; extending the run to %d s"
              .formatted(seconds, fitted.length().toSeconds()));
    }
    return fitted;
  }

  private Plan plan() {
    Optional<RegionLayout> layout = layout();
    int nodeCount =
        nodes == null ? layout.map(RegionLayout::nodeCount).orElseGet(this::defaultNodes) : nodes;
    requireWithin("--nodes", nodeCount, 1, 50);
    int clients = processes == null ? defaultProcesses(nodeCount) : processes;
    requireWithin("--processes", clients, 1, 200);
    requireWithin("--rate", rate, 1, 100_000);
    requireWithin("--seconds", seconds, 1, 86_400);
    Duration length = length();
    requireRoom(faults(), length);
    long chosen = seed == null ? Randoms.system().nextInt(1_000_000) : seed;

    return new Plan(
        target,
        chosenBackend(),
        workload,
        lanes,
        nodeCount,
        clients,
        rate,
        length,
        chosen,
        Schedule.of(faults(), length, Randoms.seeded(chosen)),
        layout);
  }

  private Optional<RegionLayout> layout() {
    try {
      return Optional.ofNullable(regions).map(RegionLayout::parse);
    } catch (IllegalArgumentException e) {
      throw CommandFailed.usage(
          "--regions: " + e.getMessage(), "specify a layout such as eu=2,us=2,ap=2");
    }
  }

  /** Returns {@code --seconds}, or as much more as stall and region faults need. */
  private Duration length() {
    Duration asked = Duration.ofSeconds(seconds);
    Duration needed = Schedule.lengthFor(faults());
    boolean extended = faults().stream().anyMatch(Schedule::outlastsBound);
    return extended && needed.compareTo(asked) > 0 ? needed : asked;
  }

  /** etcd spends no CPU on JIT compilation, so a full cluster of it fits on any machine. */
  private int defaultNodes() {
    return isEtcd() ? Sizing.NODES_MAX : sizing.nodes(faults());
  }

  private int defaultProcesses(int nodeCount) {
    return isEtcd() ? Sizing.PROCESSES_MAX : sizing.processes(laneCount(), nodeCount);
  }

  /** Counts the lanes. An unknown workload has one here; the harness rejects it later. */
  private int laneCount() {
    if (!lanes.isEmpty()) {
      return lanes.size();
    } else if (isEtcd()) {
      return ETCD_LANES;
    }
    return Workloads.NAMES.contains(workload)
        ? CapstanTarget.defaultLanes(Workloads.named(workload), regions != null)
        : 1;
  }

  private boolean isEtcd() {
    return target.equals(EtcdTarget.NAME);
  }

  private List<String> faults() {
    return nemesis.stream().filter(name -> !name.equals("none")).toList();
  }

  /** Rejects a run that is too short for all requested faults, so that none is silently skipped. */
  private static void requireRoom(List<String> faults, Duration length) {
    int room = Schedule.faultCapacity(length);
    if (faults.size() > room) {
      throw CommandFailed.usage(
          "%d s is only long enough for %d of the %d faults"
              .formatted(length.toSeconds(), room, faults.size()),
          "increase --seconds or specify fewer faults");
    }
  }

  private String chosenBackend() {
    String defaultBackend = isEtcd() ? "netns" : "proxy";
    return backend == null ? defaultBackend : backend;
  }

  private static void requireWithin(String option, int value, int min, int max) {
    if (value < min || value > max) {
      throw CommandFailed.usage(
          "%s is %d".formatted(option, value),
          "specify a number from %d to %d".formatted(min, max));
    }
  }

  static final class WorkloadNames implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return Workloads.NAMES.iterator();
    }
  }

  static final class Targets implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return Stores.TARGETS.iterator();
    }
  }

  static final class Backends implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return Stores.BACKENDS.iterator();
    }
  }
}
