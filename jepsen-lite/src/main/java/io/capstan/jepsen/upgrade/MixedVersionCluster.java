package io.capstan.jepsen.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import io.capstan.client.Row;
import io.capstan.client.ScanRange;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.LoopbackNetwork;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ReleaseClasses;
import io.capstan.jepsen.cluster.Resharder;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabLiveness;
import io.capstan.jepsen.lab.load.CheckedLoad;
import io.capstan.protocol.Feature;
import io.capstan.ring.SliceRanges;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/**
 * A three-node cluster in which each node runs one of two releases, under constant load. Not
 * thread-safe.
 */
final class MixedVersionCluster implements AutoCloseable {
  private static final int NODES = 3;
  private static final int WRITES_PER_SECOND = 40;

  /** Longer than a leader election takes on a busy machine. */
  private static final Duration ANSWER_MAX = Duration.ofSeconds(30);

  private static final Duration AGREEMENT_MAX = Duration.ofMinutes(1);

  /** Small enough that the current release would purge its logs if it were allowed to. */
  private static final String LOG_FLUSH_BYTES = "16KiB";

  private final ServerJvm earlier;
  private final ServerJvm current;
  private final ProcessCluster nodes;
  private final LabCluster cluster;
  private final List<NodePlan> plans;
  private final List<CheckedLoad> traffic = new ArrayList<>();
  private final boolean startedWithRelease1;
  private Optional<BankLoad> bank = Optional.empty();
  private Optional<FeedCheck> feed = Optional.empty();

  /** Starts the nodes with the earlier release and waits until they are ready. */
  MixedVersionCluster(Path directory, ServerJvm earlier, ServerJvm current) {
    this.earlier = earlier;
    this.current = current;
    this.nodes =
        new ProcessCluster(directory, "upgrade", NODES, earlier, Map.of(), new LoopbackNetwork());
    this.cluster = new LabCluster(nodes, clientOptions());
    this.plans = nodes.nodes().stream().map(ServerProcess::plan).toList();
    this.startedWithRelease1 = !reportsUpgradeState();
  }

  /** Returns true if n1 reports whether its upgrade is finished, as all but release 1 do. */
  private boolean reportsUpgradeState() {
    try {
      return client().admin().nodeStatus("n1").toCompletableFuture().join().hasUpgradeFinished();
    } catch (CompletionException failure) {
      close();
      throw CapstanException.from(failure);
    }
  }

  boolean startedWithRelease1() {
    return startedWithRelease1;
  }

  private CapstanClient.Builder clientOptions() {
    return CapstanClient.builder().seeds(nodes.addresses()).deadline(ANSWER_MAX);
  }

  CapstanClient client() {
    return cluster.client();
  }

  /** Returns the node configurations for the earlier release. */
  List<NodePlan> plans() {
    return plans;
  }

  /** Returns the transfers, which run only if the earlier release has transactions. */
  Optional<BankLoad> bank() {
    return bank;
  }

  /** Returns the check of the change feed, which runs together with the transfers. */
  Optional<FeedCheck> feed() {
    return feed;
  }

  /** Starts the clients. {@code lib} has the jars of the earlier release. */
  void startTraffic(Path lib) throws IOException, ReflectiveOperationException {
    if (!startedWithRelease1
        && Feature.TRANSACTIONS.isIn(new Resharder(client()).view().toProto())) {
      startTransfers(lib);
    }
    RequestOptions usual = RequestOptions.DEFAULT;
    startLoad(client().keyspace("strong").with(usual.withLevel(Level.STRONG)));
    startLoad(client().keyspace("eventual").with(usual));
  }

  private void startTransfers(Path lib) throws IOException, ReflectiveOperationException {
    BankLoad load = new BankLoad(client());
    bank = Optional.of(load);
    feed = Optional.of(new FeedCheck(client()));
    load.start("this release's client", new ClientTeller(nodes.addresses(), ANSWER_MAX));
    load.start(
        "the other release's client",
        ReleaseClasses.link(lib, ClientTeller.class, Teller.class)
            .getConstructor(List.class, Duration.class)
            .newInstance(nodes.addresses(), ANSWER_MAX));
  }

  private void startLoad(Keyspace rows) {
    traffic.add(
        new CheckedLoad("client", rows, SliceRanges.ALL, WRITES_PER_SECOND, new LabLiveness()));
  }

  /** Lets the clients run for at least the given time. */
  void serveFor(Duration time) {
    Await.sleep(time);
    bank.ifPresent(BankLoad::awaitProgress);
  }

  /**
   * Stops a node with SIGTERM once the cluster can do without it, and restarts it on its data with
   * the current or earlier release.
   */
  void replace(NodePlan plan, boolean useCurrent) {
    String id = plan.id();
    String server = nodes.node(id).address();
    nodes.kv(
        id, List.of("admin", "node", "can-stop", id, "--wait", "90s", "--server", server), current);
    nodes.node(id).stop();
    ServerProcess next =
        useCurrent
            ? nodes.add(plan.with("raft-log-flush-bytes", LOG_FLUSH_BYTES), current)
            : nodes.add(plan, earlier);
    next.start();
    nodes.awaitReady();
  }

  /** Runs the earlier release's {@code kv} against the given node. The command must succeed. */
  void runEarlierKv(String id, String... words) {
    List<String> all = new ArrayList<>(List.of(words));
    all.addAll(List.of("--server", nodes.node(id).address(), "--session", "none"));
    all.addAll(List.of("--timeout", ANSWER_MAX.toSeconds() + "s"));
    nodes.kv(id, all);
  }

  /** Runs this release's {@code kv admin upgrade --finish}, which must succeed. */
  void finishUpgrade() {
    String server = nodes.node("n1").address();
    nodes.kv(
        "n1",
        List.of("admin", "upgrade", "--finish", "--server", server, "--timeout", "1m"),
        current);
  }

  /** Stops the clients, checks every node for lost rows, and returns the problems found. */
  List<String> judge() {
    List<String> faults = new ArrayList<>(bank.map(BankLoad::judge).orElse(List.of()));
    for (CheckedLoad load : traffic) {
      load.close();
      faults.addAll(load.failedRequests());
    }
    // Hinted handoff may still be in progress.
    cluster.awaitEqual(AGREEMENT_MAX, failure -> failure.failure().retryable());
    for (CheckedLoad load : traffic) {
      load.lostWrites().forEach(row -> faults.add("%s %s: lost".formatted(load.keyspace(), row)));
    }
    for (NodePlan plan : plans) {
      try (CapstanClient through = clientOptions().prefer(plan.id()).build()) {
        traffic.forEach(each -> faults.addAll(missing(each, through, plan.id())));
      }
    }
    return faults;
  }

  private static List<String> missing(CheckedLoad written, CapstanClient through, String node) {
    RequestOptions own = RequestOptions.DEFAULT.withLevel(Level.EVENTUAL);
    boolean eventual = written.keyspace().equals("eventual");
    Keyspace rows =
        through.keyspace(written.keyspace()).with(eventual ? own.withQuorum(Quorum.ONE) : own);
    Map<String, byte[]> found = new HashMap<>();
    for (Iterator<Row> all = rows.scan(ScanRange.all()); all.hasNext(); ) {
      Row row = all.next();
      found.put(new String(row.key(), UTF_8), row.value());
    }
    return written.lostWrites(found).stream()
        .map(row -> "%s %s: lost on %s".formatted(written.keyspace(), row, node))
        .toList();
  }

  long rows() {
    return traffic.stream().mapToLong(CheckedLoad::acknowledged).sum();
  }

  @Override
  public void close() {
    bank.ifPresent(BankLoad::close);
    cluster.close();
  }
}
