package io.capstan.server.observability.metrics;

import static java.util.stream.Collectors.toCollection;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.Failure;
import io.capstan.runtime.BuildInfo;
import io.capstan.server.observability.metrics.Metric.Kind;
import io.capstan.v1.Level;
import io.capstan.v1.Operation.KindCase;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Quorum;
import io.capstan.v1.ReadStaleness;
import io.capstan.v1.RequestTotals;
import io.capstan.v1.RequestsWithin;
import io.capstan.v1.StaleWithin;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class MetricsTest {
  private static final Pattern TYPE_LINE = Pattern.compile("(?m)^# TYPE ([a-z_]+) ");
  private static final Pattern LABEL = Pattern.compile("[{,]([a-z_]+)=\"");

  private final Metrics metrics = new Metrics();

  @AfterEach
  void close() {
    metrics.close();
  }

  @Test
  void afterEverythingWasTouchedExactlyTheListedNamesAreScraped() {
    touchEverything();
    assertEquals(listedNames(), found(TYPE_LINE));
  }

  @Test
  void theBuildInfoNamesTheReleaseAndCommit() {
    BuildInfo build = BuildInfo.current();
    assertScraped(
        "capstan_node_build_info{commit=\"%s\",release=\"%s\",version=\"%s\"} 1"
            .formatted(build.commit(), build.release(), build.version()));
  }

  @Test
  void onlyTheAllowedLabelsAreScraped() {
    touchEverything();
    Set<String> allowedAndTheBucketBound =
        Set.of(
            "operation",
            "level",
            "keyspace",
            "method",
            "code",
            "api",
            "outcome",
            "release",
            "version",
            "commit",
            "from",
            "to",
            "kind",
            "le");
    assertEquals(new TreeSet<>(allowedAndTheBucketBound), found(LABEL));
  }

  @Test
  void everyNameHasTheFormAndTheUnitOfItsKind() {
    for (Metric metric : Metric.values()) {
      assertTrue(metric.fullName().matches("capstan(_[a-z]+){3,}"), metric::fullName);
      assertEquals(
          metric.kind() == Kind.COUNTER, metric.fullName().endsWith("_total"), metric::fullName);
      if (metric.kind() == Kind.TIMER) {
        assertTrue(metric.fullName().endsWith("_seconds"), metric::fullName);
      }
    }
  }

  @Test
  void requestsAreCountedAndTimedByTheirLabels() {
    metrics.requestsDone(
        KindCase.GET, Level.LEVEL_SESSION, Quorum.QUORUM_UNSPECIFIED, "orders", 3_000_000, 1);
    metrics.requestsDone(
        KindCase.GET, Level.LEVEL_SESSION, Quorum.QUORUM_UNSPECIFIED, "orders", 3_000_000, 1);
    String labels = "{keyspace=\"orders\",level=\"session\",operation=\"get\"}";
    assertScraped("capstan_request_duration_seconds_count" + labels + " 2");
    assertScraped("capstan_request_duration_seconds_sum" + labels + " 0.006");
    assertScraped(labels.replace("}", ",le=\"0.005\"} 2"));
    assertScraped(labels.replace("}", ",le=\"0.002\"} 0"));
  }

  @Test
  void requestTotalsAreAggregatedByKeyspace() {
    metrics.requestsDone(
        KindCase.GET, Level.LEVEL_SESSION, Quorum.QUORUM_UNSPECIFIED, "orders", 3_000_000, 1);
    metrics.requestsDone(
        KindCase.PUT, Level.LEVEL_UNSPECIFIED, Quorum.QUORUM_UNSPECIFIED, "orders", 700_000_000, 1);
    metrics.requestsDone(
        KindCase.PUT, Level.LEVEL_UNSPECIFIED, Quorum.QUORUM_UNSPECIFIED, "", 60_000_000_000L, 1);
    List<RequestTotals> requests = metrics.requests();
    assertEquals(
        List.of("none", "orders"), requests.stream().map(RequestTotals::getKeyspace).toList());
    assertEquals(1, requests.get(0).getRequests());
    assertEquals(
        0, requests.get(0).getWithinList().stream().mapToLong(RequestsWithin::getRequests).sum());
    assertEquals(2, requests.get(1).getRequests());
    assertEquals(
        List.of(
            "1000 0",
            "2000 0",
            "5000 1",
            "10000 1",
            "20000 1",
            "50000 1",
            "100000 1",
            "500000 1",
            "2000000 2",
            "10000000 2"),
        requests.get(1).getWithinList().stream()
            .map(within -> within.getMicros() + " " + within.getRequests())
            .toList());
  }

  @Test
  void theBucketOfASlowRequestSpansAFactorOfAtMostOneAndAHalf() {
    for (long millis = 101; millis <= 30_000; millis += millis / 8) {
      try (Metrics own = new Metrics()) {
        for (KindCase kind : List.of(KindCase.GET, KindCase.PUT)) {
          own.requestsDone(
              kind, Level.LEVEL_STRONG, Quorum.QUORUM_UNSPECIFIED, "orders", millis * 1_000_000, 1);
        }
        RequestTotals totals = own.requests().get(0);
        long lower = 0;
        long upper = Long.MAX_VALUE;
        for (var bounds : List.of(totals.getWithinList(), totals.getFinerList())) {
          for (RequestsWithin within : bounds) {
            boolean includes = within.getMicros() >= millis * 1_000;
            assertEquals(includes ? 2 : 0, within.getRequests(), millis + " ms, " + within);
            lower = includes ? lower : Math.max(lower, within.getMicros());
            upper = includes ? Math.min(upper, within.getMicros()) : upper;
          }
        }
        assertTrue(upper <= 1.5 * lower, millis + " ms is between " + lower + " and " + upper);
      }
    }
  }

  @Test
  void readStalenessIsAggregatedByKeyspace() {
    metrics.staleness().compared("orders", 0);
    metrics.staleness().compared("orders", 1);
    metrics.staleness().compared("orders", 30_000);
    metrics.staleness().compared("carts", 3_600_000);
    List<ReadStaleness> totals = metrics.staleness().totals();
    assertEquals(
        List.of("carts", "orders"), totals.stream().map(ReadStaleness::getKeyspace).toList());
    assertEquals(1, totals.get(0).getReads());
    assertEquals(0, totals.get(0).getWithinList().stream().mapToLong(StaleWithin::getReads).sum());
    assertEquals(3, totals.get(1).getReads());
    assertEquals(1, totals.get(1).getLatest());
    assertEquals(
        List.of("10 2", "100 2", "1000 2", "10000 2", "60000 3", "600000 3"),
        totals.get(1).getWithinList().stream()
            .map(within -> within.getMillis() + " " + within.getReads())
            .toList());
  }

  @Test
  void failuresAreRefusedOrUnknownNeverBoth() {
    failPut(Failure.NOT_LEADER);
    failPut(Failure.OUTCOME_UNKNOWN);
    failPut(Failure.DEADLINE_EXCEEDED);
    String labels = "{keyspace=\"orders\",level=\"none\",operation=\"put\"}";
    assertScraped("capstan_request_refused_total" + labels + " 1");
    assertScraped("capstan_request_unknown_total" + labels + " 2");
    assertScraped("capstan_request_duration_seconds_count" + labels + " 3");
  }

  @Test
  void keyspacesBeyondTheBoundShareOneLabel() {
    for (int i = 0; i < KeyspaceLabels.KEYSPACES_MAX + 10; i++) {
      metrics.requestsDone(
          KindCase.GET, Level.LEVEL_STRONG, Quorum.QUORUM_UNSPECIFIED, "k" + i, 1, 1);
    }
    metrics.requestsDone(KindCase.GET, Level.LEVEL_STRONG, Quorum.QUORUM_UNSPECIFIED, "k0", 1, 1);
    String rest = "\",level=\"strong\",operation=\"get\"} ";
    assertScraped("_count{keyspace=\"k0" + rest + "2");
    assertScraped("_count{keyspace=\"k63" + rest + "1");
    assertScraped("_count{keyspace=\"other" + rest + "10");
    assertFalse(metrics.scrape().contains("\"k64\""));
  }

  @Test
  void anOperationWithoutAKeyspaceIsLabelledNone() {
    metrics.requestsDone(
        KindCase.OPEN_SESSION, Level.LEVEL_UNSPECIFIED, Quorum.QUORUM_UNSPECIFIED, "", 1, 1);
    assertScraped("{keyspace=\"none\",level=\"none\",operation=\"open_session\"} 1");
  }

  @Test
  void aGaugeReadsItsSourceAtScrapeTime() {
    double[] leading = {1};
    metrics.watch(Metric.RAFT_LEADER, () -> leading[0]);
    assertScraped("capstan_raft_leader_groups 1.0");
    leading[0] = 0;
    assertScraped("capstan_raft_leader_groups 0.0");
  }

  @Test
  void onlyGaugesAreWatchedAndOnlyOnce() {
    assertThrows(IllegalArgumentException.class, () -> metrics.watch(Metric.READ_ROUNDS, () -> 1));
    metrics.watch(Metric.SESSIONS, () -> 1);
    assertThrows(IllegalArgumentException.class, () -> metrics.watch(Metric.SESSIONS, () -> 2));
  }

  @Test
  void aFunctionCounterSurvivesGarbageCollection() {
    long[] entries = {0};
    metrics.count(Metric.RAFT_ENTRIES, () -> entries[0]);
    entries[0] = 7;
    System.gc();
    assertScraped("capstan_raft_applied_entries_total 7");
  }

  @Test
  void aFailedReadRoundCountsInTheTotal() {
    metrics.readRoundDone(5);
    metrics.readRoundFailed(3);
    assertScraped("capstan_read_rounds_total 2");
    assertScraped("capstan_read_rounds_failed_total 1");
    assertScraped("capstan_read_round_reads_sum 8");
  }

  private void failPut(Failure failure) {
    metrics.requestsDone(
        KindCase.PUT, Level.LEVEL_UNSPECIFIED, Quorum.QUORUM_UNSPECIFIED, "orders", 1, 1);
    metrics
        .newClientMeters("orders"::equals)
        .begin(FrontEnd.GRPC, ClientRequest.Kind.SHORT)
        .describe(KindCase.PUT, OperationHeader.newBuilder().setKeyspace("orders").build())
        .answered(failure);
  }

  private void touchEverything() {
    metrics.requestsDone(
        KindCase.GET, Level.LEVEL_STRONG, Quorum.QUORUM_UNSPECIFIED, "orders", 1_000, 1);
    failPut(Failure.OVERLOADED);
    metrics.batchSubmitted(3, 1_000);
    metrics.readRoundDone(2);
    metrics.readRoundFailed(2);
    metrics.count(Metric.RAFT_ENTRIES, () -> 1);
    metrics.count(Metric.RAFT_DIFFERENCES, () -> 1);
    metrics.count(Metric.RAFT_UNREADABLE, () -> 1);
    metrics.count(Metric.ACCESS_REFUSED, () -> 1);
    metrics.count(Metric.PROCESS_CPU, () -> 1);
    metrics.count(Metric.COPIED, () -> 1);
    metrics.count(Metric.REQUEST_OVER_RATE, () -> 1);
    metrics.count(Metric.REQUEST_FORWARDED, () -> 1);
    metrics.count(Metric.REQUEST_RELAYED, () -> 1);
    metrics.count(Metric.MIGRATION_BYTES, () -> 1);
    Stream.of(
            Metric.TRANSACTION_COMMITS,
            Metric.TRANSACTION_CONFLICTS,
            Metric.TRANSACTION_ABORTS,
            Metric.TRANSACTION_RESERVATIONS,
            Metric.TRANSACTION_EXPIRED_RESERVATIONS,
            Metric.SNAPSHOT_READ_PAUSES,
            Metric.SNAPSHOT_READ_LOCAL,
            Metric.TRANSACTION_LOCK_WAITS,
            Metric.TRANSACTION_RECOVERIES)
        .forEach(metric -> metrics.count(metric, () -> 1));
    metrics.count(Metric.MIGRATION_ATTEMPTS, () -> 1);
    metrics.count(Metric.REQUEST_COALESCED, () -> 1);
    metrics.count(Metric.ROW_CACHE_LOOKUPS, () -> 1);
    metrics.count(Metric.BLOCK_CACHE_LOOKUPS, () -> 1);
    metrics.count(Metric.BLOCK_CACHE_MISSES, () -> 1);
    metrics.count(Metric.STORAGE_STALL_TIME, () -> 1);
    metrics.count(Metric.STORAGE_COMPACTED, () -> 1);
    metrics.count(Metric.ROW_CACHE_MISSES, () -> 1);
    metrics.count(Metric.EVENTUAL_HINTS_DROPPED, () -> 1);
    metrics.count(Metric.EVENTUAL_CONFLICTS, () -> 1);
    metrics.count(Metric.EVENTUAL_CONFLICTS_EVICTED, () -> 1);
    metrics.count(Metric.EVENTUAL_COMPARED_ROWS, () -> 1);
    metrics.count(Metric.EVENTUAL_COMPARED_BYTES, () -> 1);
    metrics.count(Metric.EVENTUAL_PURGED_ROWS, () -> 1);
    metrics.count(Metric.EVENTUAL_OLD_ROWS_REFUSED, () -> 1);
    metrics.count(Metric.EVENTUAL_FOLD_FAILURES, () -> 1);
    metrics.count(Metric.EVENTUAL_COMPARISONS_FAILED, () -> 1);
    metrics.count(Metric.EVENTUAL_FILE_REPAIRS, () -> 1);
    metrics.count(Metric.EVENTUAL_STAMP_CONFLICTS, () -> 1);
    metrics.count(Metric.EVENTUAL_INDEX_BUILDS, () -> 1);
    metrics.count(Metric.EVENTUAL_READS_CONFIRMED, () -> 1);
    metrics.count(Metric.EVENTUAL_READS_UNCONFIRMED, () -> 1);
    metrics.count(Metric.CLOCK_SKEW_REFUSED, () -> 1);
    metrics.count(Metric.LEASE_EXPIRATIONS, () -> 1);
    metrics.count(Metric.RAFT_EXPIRED_ROWS, () -> 1);
    metrics.newTrafficCounter("eu", "us", "raft").increment();
    metrics.count(Metric.TUNNELS_REFUSED, () -> 1);
    metrics.count(Metric.FRAMES_DROPPED, () -> 1);
    metrics.etcd().completed("Range", "OK");
    metrics.etcd().recordDuration("Range", 1_000);
    metrics.peerHelloFailed();
    metrics.staleness().compared("orders", 0);
    Arrays.stream(Metric.values())
        .filter(metric -> metric.kind() == Kind.GAUGE && !metric.name().startsWith("JVM_"))
        .filter(metric -> metric != Metric.BUILD_INFO)
        .forEach(metric -> metrics.watch(metric, () -> 1));
  }

  private static Set<String> listedNames() {
    return Arrays.stream(Metric.values())
        .flatMap(MetricsTest::scrapedNames)
        .collect(toCollection(TreeSet::new));
  }

  private static Stream<String> scrapedNames(Metric metric) {
    return switch (metric.kind()) {
      case COUNTER, GAUGE -> Stream.of(metric.fullName());
      case TIMER, SUMMARY -> Stream.of(metric.fullName(), metric.fullName() + "_max");
    };
  }

  private Set<String> found(Pattern pattern) {
    return pattern
        .matcher(metrics.scrape())
        .results()
        .map((MatchResult result) -> result.group(1))
        .collect(toCollection(TreeSet::new));
  }

  private void assertScraped(String part) {
    String scraped = metrics.scrape();
    assertTrue(scraped.contains(part), () -> part + " is not in\n" + scraped);
  }

  @Test
  void peerGaugesTrackTheirValuesAndAreRemovedWithThePeer() {
    Map<String, Long> left = new HashMap<>(Map.of("n2", 7L, "n3", 1L));
    metrics.watchByPeer(Metric.EVENTUAL_UNCOMPARED_SLICES, () -> left);
    assertScraped("capstan_eventual_uncompared_slices{peer=\"n2\"} 7.0");

    left.put("n2", 3L);
    left.remove("n3");
    assertScraped("capstan_eventual_uncompared_slices{peer=\"n2\"} 3.0");
    assertFalse(metrics.scrape().contains("n3"));
  }
}
