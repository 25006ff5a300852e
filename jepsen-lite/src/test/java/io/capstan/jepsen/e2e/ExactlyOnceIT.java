package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.measured;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.jepsen.checker.CounterChecker;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.network.proxy.DuplicatingProxies;
import io.capstan.runtime.Threads;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Order(SharedCluster.CLASS_ORDER)
@Tag("slow")
@Tag("consistency")
class ExactlyOnceIT {
  private static final String KEYSPACE = "exactly-once";
  private static final String COUNTER = "counter";
  private static final int IN_FLIGHT = 200;
  private static final int IN_FLIGHT_AT_THE_KILL_MIN = 150;
  private static final int BEFORE_THE_KILL = 1_000;
  private static final int AFTER_THE_NEW_LEADER = 1_000;
  private static final Duration INCREMENT_DEADLINE = Duration.ofMillis(700);

  /** Usually two seconds; a busy machine needs more. */
  private static final Duration FAILOVER_MAX = Duration.ofSeconds(30);

  @RegisterExtension final Lab lab = new Lab();

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void incrementsApplyOnceDespiteDuplicatesAndLeaderFailover() throws InterruptedException {
    ProcessCluster cluster = lab.sharedCluster();
    Lab.createKeyspace(cluster, KEYSPACE, Mode.MODE_STRONG);
    DuplicatingProxies proxies = lab.closing(new DuplicatingProxies(cluster.addresses()));
    CapstanClient client =
        lab.client(CapstanClient.builder().seeds(proxies.addresses()).deadline(INCREMENT_DEADLINE));
    Writes writes = lab.writes(client.keyspaceAsync(KEYSPACE), IN_FLIGHT);
    Failover failover = new Failover(cluster, proxies, lab.client(cluster.addresses()), writes);

    failover.start();
    writes.increment(COUNTER, failover::needsMoreLoad);
    writes.awaitAll();

    Keyspace direct =
        lab.client(cluster.addresses())
            .keyspace(KEYSPACE)
            .with(RequestOptions.DEFAULT.withLevel(Level.STRONG));
    CounterChecker bounds = CounterChecker.of(Operation.of(writes.history()), COUNTER);
    long before = value(direct);
    Verdict verdict = bounds.check(before);
    assertTrue(verdict.isValid(), verdict.reason());
    assertTrue(bounds.unknown() > 0, "no write was left unknown: nothing was tested");

    settle(writes);
    long settled = CounterChecker.of(Operation.of(writes.history()), COUNTER).acknowledged();
    assertEquals(settled, value(direct), "the counter must equal the acknowledged increments");
    assertTrue(proxies.doubled() > 0, "nothing went through the proxies");
    assertTrue(
        failover.inFlightAtTheKill() >= IN_FLIGHT_AT_THE_KILL_MIN,
        () -> failover.inFlightAtTheKill() + " of " + IN_FLIGHT + " in flight at the kill");
    measured(
        "exactly once: %d in flight at the kill, %d frames delivered twice; %d acknowledged,"
            + " %d unknown of which %d had happened; after the retries %d = %d",
        failover.inFlightAtTheKill(),
        proxies.doubled(),
        bounds.acknowledged(),
        bounds.unknown(),
        before - bounds.acknowledged(),
        settled,
        value(direct));
    failover.report();
  }

  private static void settle(Writes writes) throws InterruptedException {
    for (int attempt = 0; attempt < 10 && !writes.unknown().isEmpty(); attempt++) {
      writes.retryUnknown();
    }
    CounterChecker left = CounterChecker.of(Operation.of(writes.history()), COUNTER);
    assertEquals(0, left.unknown(), "still unknown after retries by their ids");
  }

  private static long value(Keyspace keyspace) {
    byte[] value = keyspace.get(COUNTER.getBytes(UTF_8)).value().orElseThrow().bytes();
    return Long.parseLong(new String(value, UTF_8));
  }

  /**
   * Kills the leader under load and measures the failover time. The leader's last responses are
   * dropped, so its successor receives retries of increments that were already applied.
   */
  private static final class Failover {
    private final ProcessCluster cluster;
    private final DuplicatingProxies proxies;
    private final CapstanClient prober;
    private final Writes writes;
    private final AtomicInteger inFlight = new AtomicInteger();
    private final AtomicLong millis = new AtomicLong(-1);
    private final AtomicInteger enough = new AtomicInteger(Integer.MAX_VALUE);
    private final Thread thread = Threads.daemon("failover", this::run);

    Failover(
        ProcessCluster cluster, DuplicatingProxies proxies, CapstanClient prober, Writes writes) {
      this.cluster = cluster;
      this.proxies = proxies;
      this.prober = prober;
      this.writes = writes;
    }

    void start() {
      thread.start();
    }

    boolean needsMoreLoad() {
      return writes.acknowledged() < enough.get() && (thread.isAlive() || millis.get() >= 0);
    }

    int inFlightAtTheKill() {
      return inFlight.get();
    }

    void report() {
      measured("failover: %d ms from kill -9 of the leader to the next write", millis.get());
      assertTrue(millis.get() >= 0, "no write succeeded after the kill");
      assertTrue(millis.get() < FAILOVER_MAX.toMillis(), millis + " ms until a new leader served");
    }

    private void run() {
      Keyspace keyspace =
          prober.keyspace(KEYSPACE).with(RequestOptions.DEFAULT.withDeadline(Lab.TIMEOUT));
      byte[] key = "probe".getBytes(UTF_8);
      keyspace.put(key, key);
      Lab.AWAIT.until(
          () -> "there is load", Lab.TIMEOUT, () -> writes.acknowledged() >= BEFORE_THE_KILL);
      // Not earlier: cold nodes may elect another leader when the load begins.
      var leader = Lab.leader(cluster, 0);
      long killed;
      proxies.loseAnswers(true);
      try {
        // A fast failover alone would leave no outcome unknown.
        Lab.AWAIT.until(
            () -> "an increment has timed out", Lab.TIMEOUT, () -> !writes.unknown().isEmpty());
        keyspace.put(key, key); // is ordered after the pending increments
        Lab.AWAIT.until(
            () -> "enough increments are in flight",
            Lab.TIMEOUT,
            () -> {
              inFlight.set(writes.inFlight());
              return inFlight.get() >= IN_FLIGHT_AT_THE_KILL_MIN;
            });
        killed = System.nanoTime();
        leader.kill();
      } finally {
        proxies.loseAnswers(false);
      }
      keyspace.put(key, key);
      millis.set(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - killed));
      enough.set(writes.acknowledged() + AFTER_THE_NEW_LEADER);
    }
  }
}
