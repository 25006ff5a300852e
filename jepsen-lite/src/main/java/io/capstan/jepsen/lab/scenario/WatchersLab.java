package io.capstan.jepsen.lab.scenario;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Watches;
import io.capstan.jepsen.cluster.Keyspaces;
import io.capstan.jepsen.cluster.Linux;
import io.capstan.jepsen.cluster.LocalProcess;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.LabLiveness;
import io.capstan.jepsen.lab.LivenessLab;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.load.SteadyLoad;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Change;
import io.capstan.v1.KeyRange;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Retention;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;

/**
 * A lab that measures the cost of 10,000 watchers of one prefix, in 20 clients, at 1,000 writes per
 * second. Each watcher must receive every revision exactly once and in order.
 */
public final class WatchersLab implements LivenessLab {
  private static final String KEYSPACE = "watched";
  private static final int CLIENTS = 20;
  private static final int WRITES_PER_SECOND = 1_000;
  private static final int HEAP_MEBIBYTES = 512;
  private static final Duration CATCH_UP_MAX = Duration.ofMinutes(1);
  private static final KeyRange KEYS = KeyRanges.prefix(ByteString.copyFromUtf8("config/"));

  private final Ticker ticker = Ticker.system();

  @Override
  public String name() {
    return "watchers";
  }

  @Override
  public String description() {
    return "10,000 watchers of one prefix miss no event at 1,000 writes per second";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(3);
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws InterruptedException {
    Linux.require("measuring the memory of nodes", "choose another lab");
    List<CapstanClient> clients = new ArrayList<>();
    ExecutorService signals = Threads.fixed("lab-watchers", 1);
    ServerJvm jvm = ServerJvm.ofThisProcess().withHeap(HEAP_MEBIBYTES);
    try (LabCluster cluster =
        new LabCluster(context.directory(), name(), jvm, Map.of()).watchedBy(context)) {
      CapstanClient writer = cluster.client();
      Keyspaces.ensure(
          writer,
          KEYSPACE,
          () ->
              writer
                  .admin()
                  .createHistoryKeyspace(
                      KEYSPACE,
                      Retention.newBuilder().setMillis(600_000).build(),
                      false,
                      KeyspaceOptions.getDefaultInstance()));
      for (int i = 0; i < CLIENTS; i++) {
        clients.add(CapstanClient.builder().seeds(cluster.nodes().addresses()).build());
      }
      return measure(
          cluster,
          context.liveness(),
          from -> watch(clients, brief ? 50 : 500, from, signals),
          Duration.ofSeconds(brief ? 4 : 40));
    } finally {
      clients.forEach(CapstanClient::close);
      signals.shutdownNow();
    }
  }

  private static List<Watcher> watch(
      List<CapstanClient> clients, int each, long after, Executor signals) {
    List<Watcher> watchers = new ArrayList<>();
    PageCheck check = new PageCheck(); // confined to the single callback thread
    for (CapstanClient client : clients) {
      Watches watches = client.keyspaceAsync(KEYSPACE).watches();
      for (int i = 0; i < each; i++) {
        Watcher watcher = new Watcher(after, check);
        watchers.add(watcher);
        watches.watch(KEYS, () -> watches.before(KEYS, after + 1), signals).subscribe(watcher);
      }
    }
    return watchers;
  }

  private static long revision(AsyncKeyspace rows) {
    return rows.historyOf(new byte[1])
        .thenCompose(shard -> shard.revisions())
        .toCompletableFuture()
        .join()
        .getRevision();
  }

  /**
   * Runs three phases of equal length: node warm-up, watcher startup and measurement.
   *
   * @param watch starts the watchers after the given revision
   */
  private Outcome measure(
      LabCluster cluster,
      LabLiveness liveness,
      LongFunction<List<Watcher>> watch,
      Duration measured)
      throws InterruptedException {
    AsyncKeyspace rows = cluster.client().keyspaceAsync(KEYSPACE);
    byte[] value = new byte[100];
    Map<String, String> results = new TreeMap<>();
    Poll pause = new Poll(ticker, measured);
    List<ProcessHandle> nodes =
        cluster.nodes().nodes().stream().map(node -> ((LocalProcess) node).handle()).toList();
    List<ProcessHandle> own = List.of(ProcessHandle.current());
    long first;
    List<Watcher> watchers;
    try (SteadyLoad load =
        new SteadyLoad(
            number -> liveness.track(rows.put(("config/" + number % 1_000).getBytes(UTF_8), value)),
            WRITES_PER_SECOND,
            ticker)) {
      boolean unused = pause.pause();
      long failedBefore = load.failures();
      first = revision(rows);
      liveness.phase("watching");
      watchers = watch.apply(first);
      unused = pause.pause();
      var unusedToo = load.takeLatencies();
      long nodesBefore = cpuNanos(nodes);
      long ownBefore = cpuNanos(own);
      unused = pause.pause();
      results.put(
          "nodes_cpu_percent",
          Long.toString(100 * (cpuNanos(nodes) - nodesBefore) / measured.toNanos()));
      results.put(
          "clients_cpu_percent",
          Long.toString(100 * (cpuNanos(own) - ownBefore) / measured.toNanos()));
      var latencies = load.takeLatencies();
      results.put("writes_per_second", Long.toString(latencies.count() / measured.toSeconds()));
      results.put(
          "write_p99_ms",
          Long.toString(TimeUnit.NANOSECONDS.toMillis(latencies.percentileNanos(99))));
      results.put("failures_while_warming_up", Long.toString(failedBefore));
      results.put("failures", Long.toString(load.failures() - failedBefore));
      results.put(
          "largest_node_mib",
          Long.toString(
              nodes.stream()
                  .mapToLong(node -> Footprint.of(node).residentMebibytes())
                  .max()
                  .orElse(0)));
      results.put(
          "clients_mib", Long.toString(Footprint.of(ProcessHandle.current()).residentMebibytes()));
    }
    long stopped = ticker.nanos();
    long last = revision(rows);
    boolean unused =
        Poll.system()
            .until(
                CATCH_UP_MAX,
                () -> watchers.stream().allMatch(each -> each.wrong || each.revision >= last));
    results.put(
        "caught_up_ms", Long.toString(TimeUnit.NANOSECONDS.toMillis(ticker.nanos() - stopped)));
    long missing = watchers.stream().filter(each -> each.wrong || each.revision < last).count();
    results.put(
        "watchers_that_failed",
        Long.toString(watchers.stream().filter(each -> each.wrong).count()));
    results.put("watchers", Integer.toString(watchers.size()));
    results.put("watchers_that_missed", Long.toString(missing));
    long events = watchers.stream().mapToLong(each -> each.revision - first).sum();
    return new Outcome(events, missing == 0 ? "complete" : "incomplete", missing == 0, results);
  }

  static long cpuNanos(List<ProcessHandle> processes) {
    return processes.stream()
        .mapToLong(each -> each.info().totalCpuDuration().orElseThrow().toNanos())
        .sum();
  }

  /**
   * A check that the changes in a page have consecutive revisions. Watchers share pages, so each
   * list is checked only once; ten million checks per second would measure this lab instead of the
   * client.
   */
  private static final class PageCheck {
    private final Set<List<Change>> verified = Collections.newSetFromMap(new IdentityHashMap<>());

    boolean isConsecutive(List<Change> changes) {
      if (verified.contains(changes)) {
        return true;
      }
      for (int i = 1; i < changes.size(); i++) {
        if (changes.get(i).getRevision() != changes.get(i - 1).getRevision() + 1) {
          return false;
        }
      }
      if (verified.size() == CLIENTS) {
        verified.clear();
      }
      return verified.add(changes);
    }
  }

  /** A subscriber that expects every revision, since all writes match its prefix. */
  private static final class Watcher implements Flow.Subscriber<Watches.Page> {
    private final PageCheck check;
    private volatile long revision;
    private volatile boolean wrong;

    Watcher(long after, PageCheck check) {
      this.check = check;
      revision = after;
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(Watches.Page page) {
      List<Change> changes = page.changes();
      if (changes.isEmpty()) {
        return;
      }
      if (changes.get(0).getRevision() != revision + 1 || !check.isConsecutive(changes)) {
        wrong = true;
      }
      revision = changes.get(changes.size() - 1).getRevision();
    }

    @Override
    public void onError(Throwable failure) {
      wrong = true;
    }

    @Override
    public void onComplete() {}
  }
}
