package io.capstan.jepsen.e2e;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.fail;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.NodeDigest;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.ClusterProbe;
import io.capstan.jepsen.cluster.Keyspaces;
import io.capstan.jepsen.cluster.LoopbackNetwork;
import io.capstan.jepsen.cluster.Network;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.HistoryWriter;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * The fixture of an end-to-end test: clusters and clients that are closed when the test ends. If
 * the test fails, the ends of the nodes' logs are printed, and the nodes' directories and the
 * histories of the writes stay in {@code target/e2e}.
 */
final class Lab implements BeforeEachCallback, AfterEachCallback {
  /** The timeout for conditions that must eventually hold. */
  static final Duration TIMEOUT = Duration.ofMinutes(5);

  /** The deadline of a request that must succeed: it outlasts a stall and an election. */
  static final Duration LONG_DEADLINE = Duration.ofSeconds(30);

  static final Await AWAIT = Await.system();

  /** The default cluster id. */
  static final String CLUSTER = "e2e";

  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(15);

  private final List<ProcessCluster> clusters = new ArrayList<>();
  private final List<Writes> histories = new ArrayList<>();
  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private Path directory = Path.of("target", "e2e");
  private SharedCluster shared = new SharedCluster();

  @Override
  public void beforeEach(ExtensionContext context) throws IOException {
    directory =
        Path.of(
            "target",
            "e2e",
            context.getRequiredTestClass().getSimpleName()
                + "-"
                + context.getRequiredTestMethod().getName());
    delete(directory);
    Files.createDirectories(directory);
    shared = SharedCluster.of(context);
  }

  @Override
  public void afterEach(ExtensionContext context) throws Exception {
    boolean failed = context.getExecutionException().isPresent();
    if (failed) {
      clusters.forEach(cluster -> System.out.println(cluster.tails()));
      writeHistories();
      System.out.println("[kept] " + directory.toAbsolutePath());
    }
    for (AutoCloseable resource : resources) {
      resource.close();
    }
    if (failed) {
      shared.abandon();
    } else {
      delete(directory);
    }
  }

  private void writeHistories() throws IOException {
    for (Writes writes : histories) {
      Path file = directory.resolve("history-" + histories.indexOf(writes) + ".jsonl");
      try (HistoryWriter out = new HistoryWriter(Files.newBufferedWriter(file))) {
        for (Event event : writes.history()) {
          out.write(event);
        }
      }
    }
  }

  /** Prints a measurement to the build's output. */
  @SuppressWarnings("AnnotateFormatMethod") // Error Prone's annotations are not a dependency.
  static void measured(String format, Object... arguments) {
    System.out.println("[measured] " + String.format(Locale.ROOT, format, arguments));
  }

  /** Returns the root directory of a cluster. */
  Path directory(String clusterId) {
    return directory.resolve(clusterId);
  }

  /** Returns the {@link SharedCluster} once all of its nodes serve. */
  ProcessCluster sharedCluster() {
    try {
      ProcessCluster cluster = shared.acquire(Path.of(directory + "-shared"));
      clusters.add(cluster);
      cluster.start();
      return cluster;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Creates a keyspace with default options, and blocks until every node knows it. */
  static void createKeyspace(ProcessCluster cluster, String name, Mode mode) {
    try (CapstanClient client = clientBuilder().seeds(cluster.addresses()).build()) {
      KeyspaceOptions defaults = KeyspaceOptions.getDefaultInstance();
      Keyspaces.ensure(client, name, () -> client.admin().createKeyspace(name, mode, defaults));
    }
    try (var probe = new ClusterProbe(cluster, PROBE_TIMEOUT)) {
      probe.awaitKeyspace(name, TIMEOUT);
    }
  }

  /** Starts a cluster for this test alone, and returns it once it serves. */
  ProcessCluster cluster(int nodes, Map<String, String> settings) {
    ProcessCluster cluster = planned(CLUSTER, nodes, settings);
    cluster.start();
    return cluster;
  }

  /** Creates a cluster without starting it. */
  ProcessCluster planned(String clusterId, int nodes, Map<String, String> settings) {
    return planned(clusterId, nodes, settings, closing(new LoopbackNetwork()));
  }

  /** Creates a cluster without starting it. The caller closes the network. */
  ProcessCluster planned(
      String clusterId, int nodes, Map<String, String> settings, Network network) {
    stopSharedCluster();
    ServerJvm jvm = ServerJvm.ofThisProcess();
    ProcessCluster cluster =
        closing(new ProcessCluster(directory(clusterId), clusterId, nodes, jvm, settings, network));
    clusters.add(cluster);
    return cluster;
  }

  /** Ensures that one cluster runs at a time. */
  private void stopSharedCluster() {
    try {
      shared.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Creates a write workload whose history is saved if the test fails. */
  Writes writes(AsyncKeyspace keyspace, int inFlightMax) {
    Writes writes = new Writes(keyspace, inFlightMax);
    histories.add(writes);
    return writes;
  }

  /** Returns a client builder with a deadline long enough for requests that must succeed. */
  static CapstanClient.Builder clientBuilder() {
    return CapstanClient.builder().deadline(LONG_DEADLINE);
  }

  CapstanClient client(List<String> seeds) {
    return client(clientBuilder().seeds(seeds));
  }

  CapstanClient client(CapstanClient.Builder builder) {
    return closing(builder.build());
  }

  /** Registers a resource to close when the test ends, in reverse order of registration. */
  <T extends AutoCloseable> T closing(T resource) {
    resources.addFirst(resource);
    return resource;
  }

  /** Returns the result of a stage that must succeed. */
  static <T> T get(CompletionStage<T> stage) {
    try {
      return stage.toCompletableFuture().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException | TimeoutException e) {
      throw new AssertionError("no result within " + TIMEOUT, e);
    } catch (ExecutionException e) {
      throw new AssertionError("failed: " + e.getCause(), e.getCause());
    }
  }

  /** Returns the failure of a stage that must fail. */
  static CapstanException failure(CompletionStage<?> stage) {
    try {
      Object result = stage.toCompletableFuture().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      return fail("did not fail but gave " + result);
    } catch (InterruptedException | TimeoutException e) {
      throw new AssertionError("no result within " + TIMEOUT, e);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof CapstanException known) {
        return known;
      }
      throw new AssertionError("another failure: " + e.getCause(), e.getCause());
    }
  }

  /** Blocks until a node reports that it leads the shard, and returns that node. */
  static ServerProcess leader(ProcessCluster cluster, int shard) {
    return leaderAmong(cluster, List.copyOf(cluster.nodes()), shard);
  }

  /** Like {@link #leader}, but asks only the given nodes. The claim with the highest term wins. */
  static ServerProcess leaderAmong(ProcessCluster cluster, List<ServerProcess> nodes, int shard) {
    String group = "shard " + shard + " among " + nodes.stream().map(ServerProcess::id).toList();
    try (var probe = new ClusterProbe(cluster, PROBE_TIMEOUT)) {
      return cluster.node(
          ClusterProbe.awaitLeader(group, TIMEOUT, () -> probe.shardLeader(shard, nodes)));
    }
  }

  /**
   * Repeats a request until the same node leads shard 0 before and after it.
   *
   * @param check called once with that response and the leader's id
   */
  static <T> T underOneLeader(
      ProcessCluster cluster, Supplier<T> request, BiConsumer<T, String> check) {
    List<T> answers = new ArrayList<>();
    List<String> leaders = new ArrayList<>();
    AWAIT.until(
        () -> "one node leads throughout a request: " + leaders,
        TIMEOUT,
        () -> {
          leaders.add(0, leader(cluster, 0).id());
          answers.add(0, request.get());
          return leader(cluster, 0).id().equals(leaders.get(0));
        });
    check.accept(answers.get(0), leaders.get(0));
    return answers.get(0);
  }

  /** Waits until all three replicas of every shard and every slice are equal. */
  static void awaitAgreement(CapstanClient client) {
    AtomicReference<String> seen = new AtomicReference<>("not asked yet");
    AWAIT.until(() -> "all replicas are equal: " + seen.get(), TIMEOUT, () -> agree(client, seen));
  }

  private static boolean agree(CapstanClient client, AtomicReference<String> seen) {
    try {
      List<NodeDigest> digests = client.admin().digest().toCompletableFuture().join();
      assertEquals(3, digests.size());
      assertFalse(digests.get(0).shards().isEmpty());
      assertFalse(digests.get(0).slices().isEmpty());
      seen.set("they differ");
      return digests.stream().map(NodeDigest::shards).distinct().count() == 1
          && digests.stream().map(NodeDigest::slices).distinct().count() == 1;
    } catch (CompletionException e) {
      seen.set(CapstanException.from(e).toString());
      return false;
    }
  }

  static void delete(Path tree) throws IOException {
    if (!Files.exists(tree)) {
      return;
    }
    List<Path> paths;
    try (Stream<Path> walk = Files.walk(tree)) {
      paths = walk.sorted(Comparator.reverseOrder()).toList();
    }
    for (Path path : paths) {
      Files.deleteIfExists(path);
    }
  }
}
