package io.capstan.jepsen.failover;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.RequestOptions;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.Directories;
import io.capstan.jepsen.cluster.LoopbackNetwork;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.load.SteadyLoad;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * A three-node cluster in a temporary directory, with a constant write load on a STRONG keyspace.
 * Writes do not wait for responses, so a stall affects every write scheduled during it. Confined to
 * one thread.
 */
final class ClusterUnderLoad implements AutoCloseable {
  private static final int NODES = 3;
  private static final int WRITES_PER_SECOND = 100;
  private static final int KEYS = 1000;
  private static final byte[] ROW = {'k'};
  private static final Duration ANSWER_MAX = Duration.ofSeconds(30);
  private static final Duration SETTLING = Duration.ofSeconds(2);

  private final Ticker ticker = Ticker.system();
  private final Await await = new Await(ticker, Duration.ofMillis(20));
  private final Path directory;
  private final LabCluster cluster;
  private final Keyspace rows;
  private final Queue<Write> completed = new ConcurrentLinkedQueue<>();
  private Optional<SteadyLoad> load = Optional.empty();

  /** A completed write, with ticker times. It failed if the caller received an error. */
  record Write(long sentNanos, long endedNanos, boolean failed) {
    long nanos() {
      return endedNanos - sentNanos;
    }
  }

  private ClusterUnderLoad(Path directory) throws IOException {
    this.directory = directory;
    Map<String, String> settings = Map.of("replication", Integer.toString(NODES));
    var nodes =
        new ProcessCluster(
            directory,
            "failover",
            NODES,
            ServerJvm.ofThisProcess(),
            settings,
            new LoopbackNetwork());
    try {
      this.cluster = new LabCluster(nodes, CapstanClient.builder().deadline(ANSWER_MAX));
    } catch (RuntimeException e) {
      Directories.remove(directory);
      throw e;
    }
    this.rows = cluster.client().keyspace("strong");
  }

  /** Starts the nodes and the load, and returns after the warm-up. */
  static ClusterUnderLoad start(Duration warmUp) throws IOException {
    ClusterUnderLoad started = new ClusterUnderLoad(Files.createTempDirectory("kv-lab-failover-"));
    try {
      var unused = started.leader();
      started.load = Optional.of(new SteadyLoad(started::write, WRITES_PER_SECOND, started.ticker));
      started.pause(warmUp);
      return started;
    } catch (RuntimeException e) {
      started.close();
      throw e;
    }
  }

  private CompletionStage<?> write(long number) {
    byte[] row = ("failover:" + number % KEYS).getBytes(StandardCharsets.UTF_8);
    long sent = ticker.nanos();
    return rows.async()
        .put(row, row)
        .whenComplete(
            (answer, failure) -> completed.add(new Write(sent, ticker.nanos(), failure != null)));
  }

  /** Returns the completed writes that were sent at or after the given time. */
  private List<Write> writesSince(long nanos) {
    return completed.stream().filter(write -> write.sentNanos() - nanos >= 0).toList();
  }

  Collection<ServerProcess> nodes() {
    return cluster.nodes().nodes();
  }

  /** Returns the shard's current leader. */
  ServerProcess leader() {
    var answer = rows.with(RequestOptions.DEFAULT.withReceipt(true)).put(ROW, ROW);
    return cluster.nodes().node(answer.receipt().orElseThrow().served().getServedBy());
  }

  /**
   * The effect of killing a node on the writes.
   *
   * @param firstNanos the time from the signal to the first acknowledgment of a write sent after
   *     the process exited
   * @param slowestNanos the maximum write latency
   * @param failed the number of writes that returned an error
   */
  record Outage(long firstNanos, long slowestNanos, long failed) {}

  /** Kills a node and restarts it after the other nodes have served writes for a while. */
  Outage kill(ServerProcess node) {
    long before = ticker.nanos();
    node.kill();
    long gone = ticker.nanos();
    await.until(() -> "a write is acknowledged", ANSWER_MAX, () -> firstAnswer(gone).isPresent());
    long first = firstAnswer(gone).orElseThrow();
    pause(SETTLING);
    List<Write> affected = writesSince(before);
    restart(node);
    return new Outage(
        first - before,
        affected.stream().mapToLong(Write::nanos).max().orElseThrow(),
        failed(affected));
  }

  private OptionalLong firstAnswer(long since) {
    return writesSince(since).stream()
        .filter(write -> !write.failed())
        .mapToLong(Write::endedNanos)
        .min();
  }

  static long failed(List<Write> writes) {
    return writes.stream().filter(Write::failed).count();
  }

  /** Stops a node with SIGTERM, restarts it, and returns the writes made in the meantime. */
  List<Write> stop(ServerProcess node) {
    long before = ticker.nanos();
    node.stop();
    restart(node);
    return writesSince(before);
  }

  private void restart(ServerProcess node) {
    var unused = cluster.start(node.id());
    pause(SETTLING);
  }

  private void pause(Duration time) {
    Await.sleep(time);
  }

  @Override
  public void close() throws IOException {
    try (cluster) {
      load.ifPresent(SteadyLoad::close);
    } finally {
      Directories.remove(directory);
    }
  }
}
