package io.capstan.jepsen.lab.region;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.capstan.client.routing.ClusterView;
import io.capstan.jepsen.checker.liveness.Liveness;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.LoadDriver;
import io.capstan.jepsen.cluster.Retried;
import io.capstan.jepsen.lab.load.BulkLoader;
import io.capstan.jepsen.lab.load.Ledger;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** The steps that cut off a region silently, and heal it. */
public record RegionOutage(RegionalCluster cluster, Findings findings) {
  private static final Duration STAGE = Duration.ofSeconds(5);
  private static final Duration RETURN_MAX = Duration.ofMinutes(2);
  private static final Duration HINTS_TIMEOUT = Duration.ofSeconds(30);
  private static final String KEPT = "capstan_eventual_hints_rows";
  private static final String DROPPED = "capstan_eventual_hints_dropped_total";

  /** The node to kill, which is in the leaders' region. */
  private static final String VICTIM = "n2";

  /** Cuts off the leaders' region, and then also kills one of its nodes. */
  public void cutLeaders() {
    RoamingSession roaming = roam();
    findings.put("strong_write_before_seconds", secondsToWriteElsewhere());
    try (Traffic traffic = new Traffic()) {
      Ledger ledger = new Residents(cluster).start(traffic);
      Await.sleep(STAGE);
      cluster.cut(cluster.home());
      long cut = Ticker.system().nanos();
      double seconds = secondsToWriteElsewhere();
      findings.liveness().addOutage("STRONG writes", cut, cut + (long) (seconds * 1e9));
      findings.checkLiveness(
          "strong_writes_resume_seconds", seconds, seconds <= Liveness.BOUND.toSeconds());
      roaming.writeIn(cluster.home());
      roaming.checkIn(cluster.second(), "roaming_during_outage", /* mayBeRefused= */ true);
      requireCutOff(ledger);
      cluster.lab.nodes().node(VICTIM).kill();
      Await.sleep(STAGE.multipliedBy(2));
      heal(traffic);
      checkEverywhere("outage_lost_writes", ledger);
    }
    roaming.checkIn(cluster.last(), "roaming_after_outage", /* mayBeRefused= */ false);
    roaming.checkToken();
  }

  private RoamingSession roam() {
    RoamingSession roaming = new RoamingSession(cluster, findings);
    String from = cluster.last();
    for (String to : cluster.layout.regions()) {
      roaming.writeIn(from);
      roaming.checkIn(to, "roaming_%s_to_%s".formatted(from, to), /* mayBeRefused= */ false);
      from = to;
    }
    return roaming;
  }

  /** Returns the time until every shard has acknowledged a new write from both other regions. */
  private double secondsToWriteElsewhere() {
    long start = Ticker.system().nanos();
    LoadDriver writers = new LoadDriver("lab-strong-writers");
    for (String region : List.of(cluster.second(), cluster.last())) {
      for (byte[] key : keyInEachShard()) {
        writers.start(() ->
            Retried.get(
                "a STRONG write from " + region, () -> cluster.strong(region).put(key, key)));
      }
    }
    writers.stop();
    return (Ticker.system().nanos() - start) / 1e9;
  }

  private Collection<byte[]> keyInEachShard() {
    ClusterView view = cluster.lab.client().cluster().toCompletableFuture().join();
    Map<Integer, byte[]> keys = new TreeMap<>();
    for (int i = 0; keys.size() < view.shards().size(); i++) {
      keys.putIfAbsent(view.shardOf(ByteString.copyFromUtf8("k" + i)), ("k" + i).getBytes(UTF_8));
    }
    return keys.values();
  }

  /** Verifies the cut: a row written at home must not arrive in the next region. */
  private void requireCutOff(Ledger ledger) {
    var unused = ledger.write("canary", 1).toCompletableFuture().join();
    Await.sleep(Duration.ofSeconds(1));
    if (cluster.local(cluster.second()).get("canary".getBytes(UTF_8)).value().isPresent()) {
      throw new IllegalStateException("a write crossed the cut");
    }
  }

  private void heal(Traffic traffic) {
    try (LeaderWatch leaders = new LeaderWatch(cluster)) {
      long healed = Ticker.system().nanos();
      cluster.network.heal();
      var unused = cluster.lab.start(VICTIM);
      traffic.check(findings);
      cluster.lab.awaitEqual();
      findings.put("outage_agreed_by_seconds", (Ticker.system().nanos() - healed) / 1e9);
      unused =
          Await.system().until(() -> "the leaders have returned", RETURN_MAX, leaders::allAtHome);
      findings.put("outage_leaders_back_by_seconds", (Ticker.system().nanos() - healed) / 1e9);
      Await.sleep(STAGE.multipliedBy(2));
      leaders.check("outage_leaders", findings);
    }
  }

  /** Cuts off the last region until both sides have dropped hints. No leader may change. */
  public void overflowHints() throws InterruptedException {
    try (LeaderWatch leaders = new LeaderWatch(cluster)) {
      cluster.cut(cluster.last());
      Ledger atHome = overflow(cluster.home());
      Ledger cutOff = overflow(cluster.last());
      cluster.network.heal();
      findings.time("overflow_agreed_by", cluster.lab::awaitEqual);
      checkEverywhere("overflow_lost_writes", atHome, cutOff);
      leaders.check("overflow_leaders", findings);
    }
  }

  private Ledger overflow(String region) throws InterruptedException {
    Ledger ledger = new Ledger(cluster.local(region).async()::put, 0);
    long before = total(region, DROPPED);
    LongSupplier dropped = () -> total(region, DROPPED) - before;
    Poll poll = new Poll(Ticker.system(), Duration.ofMillis(500));
    // Each coordinator has its own limit.
    int rows = cluster.layout.nodesIn(region).size() * RegionalCluster.HINT_ROWS_MAX * 5 / 4;
    load(ledger, "overflow/" + region + "/", rows);
    boolean hinted =
        poll.until(HINTS_TIMEOUT, () -> total(region, KEPT) + dropped.getAsLong() >= rows);
    findings.check("overflow_hints_kept_in_" + region, total(region, KEPT), hinted);
    if (dropped.getAsLong() == 0) {
      // The limit counts stored hints. Writes that time out together pass it before any is stored.
      load(ledger, "overflow/" + region + "/more/", rows / 5);
    }
    boolean overflowed = poll.until(HINTS_TIMEOUT, () -> dropped.getAsLong() > 0);
    findings.check("overflow_hints_dropped_in_" + region, dropped.getAsLong(), overflowed);
    return ledger;
  }

  private void load(Ledger ledger, String prefix, int rows) throws InterruptedException {
    new BulkLoader(128, RETURN_MAX).writeUntilAcknowledged(rows, i -> ledger.write(prefix + i, 1));
    findings.addRequests(rows);
  }

  private long total(String region, String metric) {
    return cluster.layout.nodesIn(region).stream()
        .mapToLong(node -> cluster.lab.metric(cluster.lab.nodes().node(node), metric))
        .sum();
  }

  private void checkEverywhere(String name, Ledger... ledgers) {
    findings.checkNone(
        name,
        cluster.layout.regions().stream()
            .flatMap(region ->
                Stream.of(ledgers).flatMap(ledger -> ledger.lost(cluster.local(region)).stream()))
            .toList());
  }
}
