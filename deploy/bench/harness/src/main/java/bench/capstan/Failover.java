package bench.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import bench.Json;
import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.RequestOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeoutException;

/**
 * A program that repeatedly kills the leader of a {@code kv up} cluster under a steady write load,
 * and prints one result line per kill. Like the adapter, it uses only the client API of release 2.
 *
 * <p>Arguments: {@code KV_LAUNCHER CLUSTER_DIRECTORY SEEDS WARM_UP_SECONDS KILLS}.
 */
public final class Failover {
  private static final byte[] ROW = "failover".getBytes(UTF_8);
  private static final int WRITE_INTERVAL_MILLIS = 10;
  private static final int TIMEOUT_SECONDS = 30;

  /** Exceeds the minimum election timeout, during which a new follower starts no early election. */
  private static final int SETTLE_SECONDS = 2;

  private final String launcher;
  private final Path cluster;
  private final Keyspace rows;
  private final SteadyWriter writer;

  private Failover(String launcher, Path cluster, Keyspace rows) {
    this.launcher = launcher;
    this.cluster = cluster;
    this.rows = rows;
    this.writer = new SteadyWriter(() -> rows.async().put(ROW, ROW));
  }

  public static void main(String[] arguments) throws InterruptedException {
    try (CapstanClient client =
        CapstanClient.builder()
            .seeds(arguments[2].split(","))
            .deadline(Duration.ofSeconds(TIMEOUT_SECONDS))
            .build()) {
      new Failover(arguments[0], Path.of(arguments[1]), client.keyspace("strong"))
          .run(Integer.parseInt(arguments[3]), Integer.parseInt(arguments[4]));
    } catch (IOException e) {
      progress(e.toString());
      System.exit(1);
    }
  }

  private void run(int warmUpSeconds, int kills) throws IOException, InterruptedException {
    ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    try {
      var unused = timer.scheduleAtFixedRate(writer, 0, WRITE_INTERVAL_MILLIS, MILLISECONDS);
      SECONDS.sleep(Math.max(warmUpSeconds, SETTLE_SECONDS));
      for (int kill = 1; kill <= kills; kill++) {
        String leader = leader();
        long millis = killAndAwaitWrite(leader).toMillis();
        progress("kill " + kill + " of " + kills + ", " + leader + ": " + millis + " ms");
        restart(leader);
        SECONDS.sleep(SETTLE_SECONDS);
        printResult(leader, millis);
      }
    } finally {
      timer.shutdownNow();
    }
  }

  private String leader() {
    var response = rows.with(RequestOptions.DEFAULT.withReceipt(true)).put(ROW, ROW);
    return response.receipt().orElseThrow().served().getServedBy();
  }

  private Duration killAndAwaitWrite(String node) throws IOException, InterruptedException {
    long pid = Long.parseLong(Files.readString(cluster.resolve(node).resolve("pid")).strip());
    ProcessHandle process =
        ProcessHandle.of(pid).orElseThrow(() -> new IOException(node + " has already exited"));
    long start = System.nanoTime();
    if (!process.destroyForcibly()) {
      throw new IOException("cannot kill " + node + ", process " + pid);
    }
    try {
      return Duration.ofNanos(writer.nextAcknowledgment().get(TIMEOUT_SECONDS, SECONDS) - start);
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException(
          "no write succeeded within " + TIMEOUT_SECONDS + " s of killing " + node, e);
    }
  }

  /** Starts the node and blocks until it is ready, or until {@code kv up} times out. */
  private void restart(String node) throws IOException, InterruptedException {
    Path log = cluster.resolve("up.log");
    Process up =
        new ProcessBuilder(launcher, "up", "--dir", cluster.toString(), node)
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    if (up.waitFor() != 0) {
      throw new IOException(node + " did not restart: " + Files.readString(log));
    }
  }

  private void printResult(String node, long millis) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("label", "failover");
    fields.put("mix", "kill");
    fields.put("node", node);
    fields.put("failover_ms", millis);
    fields.put("errors", writer.takeFailures());
    System.out.println(Json.write(fields));
  }

  private static void progress(String message) {
    System.err.println("  failover: " + message);
  }
}
