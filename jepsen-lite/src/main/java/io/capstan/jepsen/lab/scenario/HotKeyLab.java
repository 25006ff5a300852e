package io.capstan.jepsen.lab.scenario;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import io.capstan.client.merge.AsyncSiblings;
import io.capstan.client.merge.Seen;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.Keyspaces;
import io.capstan.jepsen.cluster.LoopbackNetwork;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.v1.KeyspaceOptions;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * A lab that updates one sibling key while one of three nodes is down, which prevents garbage
 * collection. A read must remain one request, take at most twice as long as at the start, and never
 * find the key empty.
 */
public final class HotKeyLab implements Lab {
  private static final String KEYSPACE = "carts";
  private static final String REQUESTS = "capstan_request_duration_seconds_count";
  private static final byte[] HOT = "hot".getBytes(UTF_8);
  private static final byte[] CONTROL = "control".getBytes(UTF_8);
  private static final byte[] WARM_UP = "warm-up".getBytes(UTF_8);
  private static final int UPDATERS = 8;
  private static final int STEPS = 10;
  private static final Duration READER_PAUSE = Duration.ofMillis(2);
  private static final double SLOWDOWN_MAX = 2;

  /** Above 1, because the client hedges slow reads. */
  private static final double REQUESTS_PER_READ_MAX = 1.1;

  private final Ticker ticker = Ticker.system();

  /**
   * The cost of reads without concurrent updates. Reads of the hot key alternate with reads of a
   * control key that is written once, so that both are equally affected by the machine's load.
   */
  private record ReadCost(double hotMillis, double controlMillis, double requestsPerRead) {
    double relative() {
      return hotMillis / controlMillis;
    }
  }

  /** A client that reads the hot key during the updates, and its findings. */
  private record Reader(String name, AsyncSiblings siblings, AtomicLong reads, AtomicLong empty) {
    Reader(String name, AsyncKeyspace rows) {
      this(name, new AsyncSiblings(rows), new AtomicLong(), new AtomicLong());
    }

    void readUntil(CompletableFuture<?> end) {
      do {
        empty.addAndGet(await(siblings.get(HOT)).values().isEmpty() ? 1 : 0);
        reads.incrementAndGet();
        Await.sleep(READER_PAUSE);
      } while (!end.isDone());
    }
  }

  @Override
  public String name() {
    return "hot-key";
  }

  @Override
  public String description() {
    return "after 100,000 updates with a node down, a sibling key reads in one request, as fast as before";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(5);
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) {
    int updates = brief ? 1_000 : 100_000;
    int samples = brief ? 100 : 1_000;
    ProcessCluster nodes =
        new ProcessCluster(
            context.directory(),
            name(),
            3,
            ServerJvm.ofThisProcess(),
            Map.of(),
            new LoopbackNetwork());
    try (LabCluster cluster =
        new LabCluster(nodes, CapstanClient.builder().deadline(Duration.ofSeconds(30)))) {
      CapstanClient client = cluster.client();
      KeyspaceOptions defaults = KeyspaceOptions.getDefaultInstance();
      Keyspaces.ensure(
          client, KEYSPACE, () -> client.admin().createSiblingsKeyspace(KEYSPACE, defaults));
      var unused = nodes.node("n" + (1 + Math.floorMod(seed, 3))).stop();

      AsyncSiblings siblings = new AsyncSiblings(inNewSession(client));
      startUpdates(client, WARM_UP, updates / 50).join();
      update(siblings, HOT);
      update(siblings, CONTROL);
      var warmUp = measure(cluster, siblings, samples);
      context.progress().accept("warmed up; a read takes %.2f ms".formatted(warmUp.hotMillis()));
      ReadCost before = measure(cluster, siblings, samples);

      RequestOptions one = RequestOptions.DEFAULT.withLevel(Level.EVENTUAL).withQuorum(Quorum.ONE);
      List<Reader> readers =
          List.of(
              new Reader(
                  "session",
                  inNewSession(client).with(RequestOptions.DEFAULT.withLevel(Level.SESSION))),
              new Reader("one", inNewSession(client).with(one)));
      long begun = ticker.nanos();
      for (int step = 1; step <= STEPS; step++) {
        CompletableFuture<?> updated = startUpdates(client, HOT, updates / STEPS);
        startAll(readers.stream().map(reader -> () -> reader.readUntil(updated))).join();
        updated.join();
        context
            .progress()
            .accept(
                "%,d updates after %.0f s".formatted(updates / STEPS * step, secondsSince(begun)));
      }
      Map<String, String> results = new TreeMap<>();
      results.put("updates_per_second", decimal(updates / secondsSince(begun)));
      update(siblings, HOT); // leaves one sibling, as at the start
      ReadCost after = measure(cluster, siblings, samples);
      String verdict = judge(before, after, readers, results);
      return new Outcome(updates, verdict, verdict.equals("steady"), results);
    }
  }

  private static String judge(
      ReadCost before, ReadCost after, List<Reader> readers, Map<String, String> results) {
    double slowdown = after.relative() / before.relative();
    results.put("slowdown", decimal(slowdown));
    results.put("requests_per_read", decimal(after.requestsPerRead()));
    results.put("hot_before_millis", decimal(before.hotMillis()));
    results.put("hot_after_millis", decimal(after.hotMillis()));
    results.put("control_before_millis", decimal(before.controlMillis()));
    results.put("control_after_millis", decimal(after.controlMillis()));
    for (Reader reader : readers) {
      results.put(reader.name() + "_reads", reader.reads().toString());
      results.put(reader.name() + "_empty_reads", reader.empty().toString());
    }
    if (readers.stream().anyMatch(reader -> reader.empty().get() > 0)) {
      return "empty";
    }
    if (after.requestsPerRead() < 1 || after.requestsPerRead() > REQUESTS_PER_READ_MAX) {
      return "requests";
    }
    return slowdown > SLOWDOWN_MAX ? "slower" : "steady";
  }

  private ReadCost measure(LabCluster cluster, AsyncSiblings siblings, int samples) {
    double[] hot = new double[samples];
    double[] control = new double[samples];
    long requests = cluster.total(REQUESTS);
    for (int i = 0; i < samples; i++) {
      hot[i] = readMillis(siblings, HOT);
      control[i] = readMillis(siblings, CONTROL);
    }
    // Requests beyond one per read of the control key are attributed to the hot key.
    double perRead = (double) (cluster.total(REQUESTS) - requests - samples) / samples;
    return new ReadCost(median(hot), median(control), perRead);
  }

  private double readMillis(AsyncSiblings siblings, byte[] key) {
    long begun = ticker.nanos();
    int values = await(siblings.get(key)).values().size();
    if (values != 1) {
      throw new IllegalStateException("a key without concurrent updates has " + values + " values");
    }
    return secondsSince(begun) * 1e3;
  }

  private static CompletableFuture<Void> startUpdates(CapstanClient client, byte[] key, int count) {
    AtomicLong left = new AtomicLong(count);
    Runnable updater =
        () -> {
          AsyncSiblings siblings = new AsyncSiblings(inNewSession(client));
          while (left.getAndDecrement() > 0) {
            update(siblings, key);
          }
        };
    return startAll(Stream.generate(() -> updater).limit(UPDATERS));
  }

  private static void update(AsyncSiblings siblings, byte[] key) {
    Seen seen = await(siblings.get(key)).seen();
    var unused = await(siblings.put(key, new byte[100], Duration.ZERO, seen));
  }

  private static CompletableFuture<Void> startAll(Stream<Runnable> tasks) {
    return CompletableFuture.allOf(
        tasks
            .map(task -> CompletableFuture.runAsync(task, each -> Threads.start("hot-key", each)))
            .toArray(CompletableFuture[]::new));
  }

  private static AsyncKeyspace inNewSession(CapstanClient client) {
    return client.keyspaceAsync(KEYSPACE).in(client.newSession());
  }

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  private double secondsSince(long nanos) {
    return (ticker.nanos() - nanos) / 1e9;
  }

  private static double median(double[] values) {
    Arrays.sort(values);
    return values[values.length / 2];
  }

  private static String decimal(double value) {
    return String.format(Locale.ROOT, "%.2f", value);
  }
}
