package io.capstan.jepsen.run;

import static io.capstan.jepsen.run.RefusedPlanException.preparing;

import io.capstan.client.shell.local.RegionLayout;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.SyncDelay;
import io.capstan.jepsen.nemesis.Faults;
import io.capstan.jepsen.nemesis.PowerFault;
import io.capstan.jepsen.nemesis.StallFault;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.UnsupportedFaultException;
import io.capstan.jepsen.network.docker.DockerNetwork;
import io.capstan.jepsen.network.netns.NetnsNetwork;
import io.capstan.jepsen.network.proxy.ProxyNetwork;
import io.capstan.jepsen.power.DiskFormat;
import io.capstan.jepsen.power.PowerSupply;
import io.capstan.jepsen.store.Reach;
import io.capstan.jepsen.store.ScalingFault;
import io.capstan.jepsen.store.Target;
import io.capstan.jepsen.store.capstan.CapstanTarget;
import io.capstan.jepsen.store.etcd.EtcdTarget;
import io.capstan.jepsen.workload.Workloads;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A factory for network backends and stores, selected by name.
 *
 * @param jvm the JVM that runs Capstan servers
 * @param settings settings for every Capstan server, in addition to those that a run needs
 * @param timeout the timeout of each client request
 */
public record Stores(ServerJvm jvm, Map<String, String> settings, Duration timeout) {
  /** The names of the network backends. */
  public static final List<String> BACKENDS = List.of("proxy", "netns", "docker");

  /** The names of the stores. */
  public static final List<String> TARGETS = List.of(CapstanTarget.NAME, EtcdTarget.NAME);

  private static final int REPLICAS_MAX = 7;
  private static final String LOG_BYTES = "16KiB";
  private static final Duration REQUEST_SLACK = Duration.ofSeconds(3);

  public Stores {
    settings = Map.copyOf(settings);
  }

  /**
   * Returns the default request timeout. Under stall faults it is long, because a client that times
   * out is replaced, which would hide whether it recovers. Transactions across regions get the
   * client's own default, because with leaders in two regions, one attempt can take 3 s.
   */
  public static Duration defaultTimeout(Plan plan) {
    if (plan.injects(fault -> StallFault.of(fault).isPresent())) {
      return StallFault.SLOW_REQUEST_MAX;
    } else if (plan.regions().isEmpty()) {
      return Duration.ofSeconds(2);
    }
    return Duration.ofSeconds(Workloads.isTransactional(plan.workload()) ? 5 : 3);
  }

  /**
   * Validates a plan and returns a factory configured for it.
   *
   * @param serverFaults server faults to enable, in addition to those that the schedule needs
   * @param faultsJar the jar with the server faults; if empty, it is searched for in this checkout
   * @throws RefusedPlanException if the plan contains an unknown name or a fault that its backend
   *     does not support, or if the faults jar is needed but not found
   */
  public static Stores of(
      Plan plan,
      ServerJvm jvm,
      List<String> serverFaults,
      Optional<Path> faultsJar,
      Duration timeout) {
    return preparing(() -> {
      requirePossible(plan);
      return create(plan, jvm, serverFaults, faultsJar, timeout);
    });
  }

  private static Stores create(
      Plan plan,
      ServerJvm jvm,
      List<String> serverFaults,
      Optional<Path> faultsJar,
      Duration timeout) {
    List<String> faults = faults(plan, serverFaults);

    Map<String, String> settings = settings(plan, timeout);
    if (faults.isEmpty()) {
      return new Stores(jvm, settings, timeout);
    }
    Path jar =
        faultsJar
            .or(() -> FaultsJar.find(System.getProperty("java.class.path")))
            .filter(Files::isRegularFile)
            .orElseThrow(() ->
                new UnsupportedFaultException(
                    "clock, disk, migration and server faults need kv-server-faults, which"
                        + " releases do not include; build a checkout, or pass --faults-jar"));
    settings.put(CapstanTarget.FAULTS, String.join(",", faults));
    return new Stores(jvm.with(jar.toAbsolutePath()), settings, timeout);
  }

  /**
   * Returns the server settings. Raft logs are kept so small that they are purged every few
   * seconds, so a node that is down for longer needs a snapshot transfer. For log faults, the
   * maximum request timeout is lowered, because a server that lost rows waits that long before
   * recovering them.
   */
  private static Map<String, String> settings(Plan plan, Duration timeout) {
    Map<String, String> settings = new TreeMap<>();
    settings.put("raft-log-flush-bytes", LOG_BYTES);
    settings.put("raft-log-bytes-max", LOG_BYTES);
    if (plan.injects(Faults::isLogFault)) {
      settings.put("timeout-request-max", timeout.plus(REQUEST_SLACK).toMillis() + "ms");
    }
    return settings;
  }

  private static List<String> faults(Plan plan, List<String> serverFaults) {
    List<String> faults = new ArrayList<>(serverFaults);
    if (plan.injects(Faults::isClockFault)) {
      faults.add(CapstanTarget.CLOCK_FAULT);
    }
    if (plan.injects(Faults::isDiskFault)) {
      faults.add(CapstanTarget.DISK_FAULT);
    }
    if (plan.injects(Faults::isLongPauseFault)) {
      faults.add(CapstanTarget.TIME_FAULT);
    }
    if (plan.steps().stream()
        .flatMap(step -> ScalingFault.of(step.fault()).stream())
        .anyMatch(ScalingFault::interruptsMigration)) {
      faults.add(CapstanTarget.MIGRATION_FAULT);
    }
    return faults;
  }

  private static void requirePossible(Plan plan) {
    requireAmong(BACKENDS, "back-end", plan.backend());
    requireAmong(TARGETS, "target", plan.target());
    plan.steps().forEach(step -> Faults.requireSupportedBy(plan.backend(), step.fault()));
    fileSystem(plan)
        .flatMap(DiskFormat::missing)
        .ifPresent(reason -> {
          throw new UnsupportedFaultException(reason);
        });
    if (plan.regions().isPresent()) {
      requirePossible(plan, plan.regions().get());
    } else if (plan.target().equals(CapstanTarget.NAME) && plan.nodes() > REPLICAS_MAX) {
      throw new IllegalArgumentException(
          "%d nodes exceed the limit of %d: every node must hold a replica of all data"
              .formatted(plan.nodes(), REPLICAS_MAX));
    }
    if (plan.target().equals(CapstanTarget.NAME)) {
      CapstanTarget.requireLibraries(plan.lanes());
    } else {
      EtcdTarget.requireNetwork(plan.backend());
      EtcdTarget.unavailableReason()
          .ifPresent(reason -> {
            throw new UnsupportedFaultException("etcd cannot be started: " + reason);
          });
    }
  }

  private static void requirePossible(Plan plan, RegionLayout layout) {
    IntSummaryStatistics sizes =
        layout.regions().stream()
            .mapToInt(region -> layout.nodesIn(region).size())
            .summaryStatistics();
    if (!plan.target().equals(CapstanTarget.NAME) || !plan.backend().equals("proxy")) {
      throw new IllegalArgumentException("regions need the target capstan and the back-end proxy");
    } else if (plan.nodes() != layout.nodeCount()) {
      throw new IllegalArgumentException(
          "the regions %s have %d nodes, not %d"
              .formatted(layout, layout.nodeCount(), plan.nodes()));
    } else if (sizes.getMax() > REPLICAS_MAX) {
      throw new IllegalArgumentException(
          "a region can have at most %d nodes, because each must hold every EVENTUAL row"
              .formatted(REPLICAS_MAX));
    }
    for (Plan.Step step : plan.steps()) {
      String fault = step.fault();
      if (Faults.wantsSpare(fault) || fault.startsWith("replication")) {
        throw new UnsupportedFaultException(
            fault + " is not supported with regions; kv lab regions moves replicas");
      } else if (Faults.isDataLossFault(fault) && sizes.getMin() == 1) {
        throw new UnsupportedFaultException(
            fault + " needs two nodes in each region, or it destroys a whole local majority");
      }
    }
  }

  private static void requireAmong(List<String> allowed, String what, String name) {
    if (!allowed.contains(name)) {
      throw new IllegalArgumentException(
          "unknown %s \"%s\"; expected one of %s".formatted(what, name, allowed));
    }
  }

  /** Returns a copy with another server setting. */
  public Stores with(String setting, String value) {
    Map<String, String> all = new TreeMap<>(settings);
    all.put(setting, value);
    return new Stores(jvm, all, timeout);
  }

  /** Creates a network without nodes. The caller closes it. */
  FaultyNetwork network(Plan plan, Ticker ticker) {

    return switch (plan.backend()) {
      case "proxy" -> proxyNetwork(plan, ticker);
      case "netns" -> new NetnsNetwork(Randoms.system(), ticker);
      case "docker" -> new DockerNetwork(Randoms.system(), ticker);
      default -> throw new AssertionError("unknown back-end: " + plan.backend());
    };
  }

  private ProxyNetwork proxyNetwork(Plan plan, Ticker ticker) {
    boolean messages = plan.injects(Faults::isMessageFault);
    ProxyNetwork network =
        jvm.usesRatisTransport() || plan.injects(Faults::isNameResolutionFault)
            ? ProxyNetwork.withLoopbackAliases(Randoms.system(), ticker, messages)
            : new ProxyNetwork(Randoms.system(), ticker, messages);
    if (plan.injects(Faults::dropsConnections)) {
      network.proxyAllClients();
    }
    return plan.regions().map(network::inRegions).orElse(network);
  }

  /** Creates a store on the given network without starting it. The caller closes it. */
  Target target(Plan plan, FaultyNetwork network, Path directory, Ticker ticker) {
    return switch (plan.target()) {
      case CapstanTarget.NAME -> capstan(plan, network, directory);
      case EtcdTarget.NAME -> new EtcdTarget(directory, plan.nodes(), network, ticker);
      default -> throw new AssertionError("unknown target: " + plan.target());
    };
  }

  CapstanTarget capstan(Plan plan, FaultyNetwork network, Path directory) {
    Map<String, String> all = new TreeMap<>(settings);
    all.putIfAbsent(
        "replication", Integer.toString(plan.regions().map(Reach::voters).orElse(plan.nodes())));
    if (Workloads.isTransactional(plan.workload())) {
      all.putIfAbsent("strong-shards", "3");
    }
    if (CapstanTarget.usesEtcdApi(plan.workload(), plan.lanes())) {
      all.put(NodePlan.ETCD_PORT, "");
    }
    if (CapstanTarget.usesHttpApi(plan.lanes())) {
      all.put("http-api", "true");
    }
    Optional<PowerSupply> power = fileSystem(plan).map(type -> power(type, plan, directory));
    if (power.isPresent()) {
      all.putAll(PowerSupply.SETTINGS);
    }
    ProcessCluster cluster =
        new ProcessCluster(directory, "jepsen", plan.nodes(), jvm(plan, directory), all, network);
    boolean spare = plan.injects(Faults::wantsSpare);
    boolean large = plan.injects(Faults::wantsLargeShard);
    return new CapstanTarget(cluster, network, timeout, spare, large, plan.regions(), power);
  }

  private static PowerSupply power(DiskFormat format, Plan plan, Path directory) {
    try {
      return PowerSupply.install(format, directory, plan.nodes());
    } catch (IllegalStateException e) {
      throw new UnsupportedFaultException(String.valueOf(e.getMessage()));
    }
  }

  /** Returns the file system that the plan's power failures need, if it has any. */
  private static Optional<DiskFormat> fileSystem(Plan plan) {
    List<DiskFormat> formats =
        plan.steps().stream()
            .flatMap(step -> PowerFault.of(step.fault()).stream())
            .map(PowerFault::format)
            .distinct()
            .toList();
    if (formats.size() > 1) {
      throw new UnsupportedFaultException(
          "the nodes of a run have one file system; run the power faults of ext4 and xfs separately");
    }
    return formats.stream().findFirst();
  }

  private ServerJvm jvm(Plan plan, Path directory) {
    try {
      return plan.injects(Faults::delaysSyncs) || fileSystem(plan).isPresent()
          ? SyncDelay.install(jvm, directory)
          : jvm;
    } catch (IllegalStateException e) {
      throw new UnsupportedFaultException(String.valueOf(e.getMessage()));
    }
  }
}
