package io.capstan.jepsen.lab;

import io.capstan.client.CapstanClient;
import io.capstan.client.NodeDigest;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.Digests;
import io.capstan.jepsen.cluster.Directories;
import io.capstan.jepsen.cluster.LocalProcess;
import io.capstan.jepsen.cluster.LoopbackNetwork;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.cluster.Network;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A local cluster, of three nodes by default, with a client and measurement helpers. Constructors
 * start the nodes and wait until they are ready. Not thread-safe, except for the client.
 */
public final class LabCluster implements AutoCloseable {
  private static final int REPLICAS = 3;
  private static final Duration EQUAL_WITHIN = Duration.ofMinutes(5);
  private static final Duration DIGEST_MAX = Duration.ofSeconds(30);

  /** The timeout for each step of collecting digests. A timed-out attempt is retried. */
  private static final Duration DIGEST_POLL_MAX = Duration.ofSeconds(5);

  private final Ticker ticker = Ticker.system();
  private final HttpClient http = HttpClient.newHttpClient();
  private final ProcessCluster cluster;
  private final CapstanClient client;
  private final Set<String> removed = new HashSet<>();
  private Optional<LabLiveness> liveness = Optional.empty();

  public LabCluster(Path directory, String name, Map<String, String> settings) {
    this(directory, name, ServerJvm.ofThisProcess(), settings);
  }

  public LabCluster(Path directory, String name, ServerJvm jvm, Map<String, String> settings) {
    this(directory, name, REPLICAS, jvm, settings, new LoopbackNetwork());
  }

  /**
   * Uses a network that the caller closes after this cluster. Link faults do not affect the client.
   */
  public LabCluster(
      Path directory, String name, int nodes, Map<String, String> settings, Network network) {
    this(directory, name, nodes, ServerJvm.ofThisProcess(), settings, network);
  }

  public LabCluster(
      Path directory,
      String name,
      int nodes,
      ServerJvm jvm,
      Map<String, String> settings,
      Network network) {
    this(
        new ProcessCluster(directory, name, nodes, jvm, settings, network),
        CapstanClient.builder());
  }

  /**
   * Takes ownership of the nodes, and kills them if they fail to start.
   *
   * @param options the client's options, to which the seeds and channels are added
   */
  public LabCluster(ProcessCluster nodes, CapstanClient.Builder options) {
    cluster = nodes;
    client = options.seeds(nodes.addresses()).clientChannels(nodes.channels()).build();
    try {
      nodes.start();
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  /**
   * Makes {@link #close} wait for the seed's tracked requests, and report the nodes that exited.
   */
  public LabCluster watchedBy(LabContext context) {
    liveness = Optional.of(context.liveness());
    return this;
  }

  public CapstanClient client() {
    return client;
  }

  public ProcessCluster nodes() {
    return cluster;
  }

  /** Starts a new node, and blocks until it has joined. The node holds no replicas yet. */
  public void join(String id, ServerJvm jvm) {
    cluster.add(cluster.joining(id), jvm).start();
    cluster.awaitReady(id);
  }

  /** Removes a drained node from the cluster. Its exit then does not count against liveness. */
  public void remove(String id) {
    new Members(client).remove(id);
    removed.add(id);
  }

  /** Starts a stopped node and returns the time that it took to become ready. */
  public Duration start(String id) {
    long begun = ticker.nanos();
    cluster.node(id).start();
    cluster.awaitReady(id);
    return Duration.ofNanos(ticker.nanos() - begun);
  }

  /**
   * Waits until all replicas have equal digests, on whichever nodes they are.
   *
   * @throws IllegalStateException on timeout
   */
  public void awaitEqual() {
    awaitEqual(EQUAL_WITHIN, failure -> true);
  }

  /** Like {@link #awaitEqual()}, but rethrows digest failures that are not tolerated. */
  public void awaitEqual(Duration limit, Predicate<CapstanException> tolerated) {
    var unused =
        Await.system().until(() -> "all replicas are equal", limit, () -> areEqual(tolerated));
  }

  private boolean areEqual(Predicate<CapstanException> tolerated) {
    try {
      return Digests.areEqual(client, DIGEST_MAX);
    } catch (CompletionException notYet) {
      if (tolerated.test(CapstanException.from(notYet))) {
        return false;
      }
      throw notYet;
    }
  }

  /** Returns the size of a node's data directory in bytes. */
  public static long diskBytes(ServerProcess node) {
    return diskBytes(node.plan().data());
  }

  /** Returns the total size of the files under a directory. */
  public static long diskBytes(Path directory) {
    long[] bytes = {0};
    try {
      Files.walkFileTree(
          directory,
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
              bytes[0] += attributes.size();
              return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException gone) {
              return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult postVisitDirectory(Path each, @Nullable IOException gone) {
              return FileVisitResult.CONTINUE;
            }
          });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes[0];
  }

  /** Returns the value of a metric on one node, summed over its labels. */
  public long metric(ServerProcess node, String name) {
    URI page = URI.create("http://127.0.0.1:" + node.plan().ports().admin() + "/metrics");
    try {
      return http.send(HttpRequest.newBuilder(page).build(), BodyHandlers.ofString())
          .body()
          .lines()
          .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
          .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .reduce(Long::sum)
          .orElseThrow();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    liveness.ifPresent(evidence ->
        evidence.finish(
            cluster.nodes().stream().filter(node -> !removed.contains(node.id())).toList()));
    client.close();
    cluster.close();
  }

  /**
   * Waits until all nodes have the same EVENTUAL rows. Requires that every node replicates all
   * rows.
   *
   * @return the time until the end of the first check that found them equal
   * @throws IllegalStateException on timeout
   */
  public Duration awaitSameRows(Duration limit) {
    AtomicReference<String> seen = new AtomicReference<>("nothing");
    return Await.system()
        .until(
            () -> "all nodes have the same EVENTUAL rows; last seen: " + seen.get(),
            limit,
            () -> {
              String now = differingRows();
              seen.set(now);
              return now.isEmpty();
            });
  }

  /** Describes how many slices differ or why the check failed. Empty if the nodes agree. */
  private String differingRows() {
    try {
      List<NodeDigest> digests =
          client.admin().digest(DIGEST_POLL_MAX).toCompletableFuture().join();
      long differing =
          digests.get(0).slices().stream()
              .filter(slice -> !digests.stream().allMatch(each -> each.slices().contains(slice)))
              .count();
      return digests.size() == cluster.nodes().size() && differing == 0
          ? ""
          : "%d nodes, %d slices differ".formatted(digests.size(), differing);
    } catch (CompletionException notYet) {
      return String.valueOf(notYet.getCause());
    }
  }

  /** Deletes the EVENTUAL rows of a stopped node to simulate disk loss. */
  public void loseRows(String id) throws IOException {
    Directories.remove(eventualRows(id));
  }

  public Path eventualRows(String id) {
    return cluster.node(id).plan().data().resolve("eventual");
  }

  /**
   * Waits until a started node again has all the EVENTUAL rows that it had acknowledged.
   *
   * @throws IllegalStateException on timeout
   */
  public void awaitComplete(String id, Duration limit) {
    awaitMetric(id, "capstan_eventual_incomplete_boolean", value -> value == 0, limit);
  }

  public void awaitMetric(String id, String name, LongPredicate wanted, Duration limit) {
    var unused =
        new Await(ticker, Duration.ofMillis(250))
            .until(
                () -> name + " of " + id + " has changed",
                limit,
                () -> metricMatches(id, name, wanted));
  }

  private boolean metricMatches(String id, String name, LongPredicate wanted) {
    try {
      return wanted.test(metric(cluster.node(id), name));
    } catch (UncheckedIOException notYet) {
      return false;
    }
  }

  /** Forces a full garbage collection on a node, and returns the bytes left on its heap. */
  public long liveHeapBytes(ServerProcess node) throws IOException, InterruptedException {
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    String pid = Long.toString(((LocalProcess) node).handle().pid());
    Process collection =
        new ProcessBuilder(jcmd.toString(), pid, "GC.run")
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    if (collection.waitFor() != 0) {
      throw new IOException(jcmd + " failed to trigger a garbage collection on " + node.id());
    }
    return metric(node, "capstan_jvm_heap_used_bytes");
  }

  /** Returns the sum of a metric over all running nodes. */
  public long total(String name) {
    return cluster.nodes().stream()
        .filter(ServerProcess::isAlive)
        .mapToLong(node -> metric(node, name))
        .sum();
  }

  /** Stops all nodes and restarts them with these additional settings. */
  public void restart(Map<String, String> settings) {
    for (ServerProcess node : List.copyOf(cluster.nodes())) {
      var unused = node.stop();
      NodePlan plan = node.plan();
      for (Map.Entry<String, String> setting : settings.entrySet()) {
        plan = plan.with(setting.getKey(), setting.getValue());
      }
      var unusedToo = cluster.add(plan);
    }
    cluster.start();
  }
}
