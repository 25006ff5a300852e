package io.capstan.jepsen.lab.scenario;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Feed;
import io.capstan.client.bench.LatencyRecorder;
import io.capstan.client.bench.Workload;
import io.capstan.jepsen.lab.scenario.FeedBench.Count;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Clocks;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Change;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedRead;
import io.capstan.v1.ReadChanges;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * The measurement of puts and of a consumer. Each round turns the cluster's only feed on and off,
 * so that a drift in the machine's speed affects all cases equally.
 */
final class FeedPuts {
  private static final String FED = "fed";
  private static final int KEYS = 100_000;
  private static final double FEED_RATIO_MIN = 0.7;

  /** The lowest ratio that noise explains. */
  private static final double UNAFFECTED_RATIO_MIN = 0.9;

  private static final double LAG_MAX_MILLIS = 1_000;

  private final FeedBench bench;
  private final Workload plain;
  private final Workload fed;
  private final Map<String, Count> totals = new LinkedHashMap<>();

  FeedPuts(FeedBench bench) {
    this.bench = bench;
    this.plain = puts(bench.create(FeedBench.strong("plain")));
    this.fed = puts(bench.create(FeedBench.strong(FED)));
  }

  private static Workload puts(AsyncKeyspace rows) {
    return new Workload(rows, KEYS, 100, FeedBench.VALUE_BYTES);
  }

  void measure() throws InterruptedException {
    LabReport report = bench.report();
    int warmUp = report.setting("KV_FEED_WARM_UP_SECONDS", bench.brief() ? 4 : 24);
    int rounds = report.setting("KV_FEED_ROUNDS", bench.brief() ? 1 : 6);
    Duration interval =
        Duration.ofMillis(report.setting("KV_FEED_INTERVAL_MS", bench.brief() ? 1500 : 3000));
    LatencyRecorder lags = new LatencyRecorder();
    try (CapstanClient consumer = bench.newClient().build()) {
      Feed feed = consumer.keyspaceAsync(FED).feed();
      round(feed, Duration.ofSeconds(warmUp).dividedBy(4), new LatencyRecorder());
      totals.clear();
      for (int i = 0; i < rounds; i++) {
        round(feed, interval, lags);
      }
    }
    totals.forEach((name, count) -> report.put(name + "_per_second", count.perSecond()));
    bench.atLeast("puts_feed_ratio", ratio("puts_feed", "puts_plain"), FEED_RATIO_MIN);
    bench.atLeast(
        "puts_beside_feed_ratio", ratio("puts_beside_feed", "puts_plain"), UNAFFECTED_RATIO_MIN);
    report.put("puts_consumed_ratio", ratio("puts_consumed", "puts_plain"));
    bench.atLeast("consumer_drain_ratio", ratio("consumer_drain", "puts_feed"), 1);
    report.put("consumer_lag_median_ms", lags.percentileNanos(50) / 1e6);
    bench.atMost("consumer_lag_p99_ms", lags.percentileNanos(99) / 1e6, LAG_MAX_MILLIS);
  }

  private void round(Feed feed, Duration interval, LatencyRecorder lags)
      throws InterruptedException {
    add("puts_plain", bench.run(plain::next, interval));
    retain(FeedBench.RETENTION_MILLIS);
    FeedBookmark before = now(feed);
    long backlog = add("puts_feed", bench.run(fed::next, interval));
    add("puts_beside_feed", bench.run(plain::next, interval));
    EventCount drained = new EventCount();
    try (var consumer = follow(feed, before, drained, new LatencyRecorder())) {
      add("consumer_drain", new Count(backlog, drained.await(backlog).toNanos()));
    }
    EventCount live = new EventCount();
    try (var consumer = follow(feed, now(feed), live, lags)) {
      live.await(add("puts_consumed", bench.run(fed::next, interval)));
    }
    retain(0);
  }

  /** Starts a consumer. A lag counts from the commit time, which is on this machine's clock. */
  private static PageSink<Feed.Page> follow(
      Feed feed, FeedBookmark from, EventCount count, LatencyRecorder lags) {
    var sink =
        new PageSink<Feed.Page>(
            page -> {
              long now = Clocks.system().millis();
              for (Change change : page.changes()) {
                lags.record(TimeUnit.MILLISECONDS.toNanos(now - change.getEvent().getTimeMillis()));
              }
              count.add(page.changes().size());
            },
            count::fail);
    var read =
        ReadChanges.newBuilder().setWaitMillis(1_000).setFeed(FeedRead.newBuilder().setFrom(from));
    feed.follow(read.build(), Runnable::run).subscribe(sink);
    return sink;
  }

  private static FeedBookmark now(Feed feed) {
    return feed.now(KeyRanges.ALL).toCompletableFuture().join();
  }

  private void retain(long millis) {
    var alter = AlterKeyspaceRequest.newBuilder().setName(FED).setFeedRetentionMillis(millis);
    bench.cluster().client().admin().alterKeyspace(alter.build()).toCompletableFuture().join();
  }

  private long add(String name, Count count) {
    totals.merge(name, count, Count::plus);
    return count.operations();
  }

  private double ratio(String name, String baseline) {
    return Objects.requireNonNull(totals.get(name)).perSecond()
        / Objects.requireNonNull(totals.get(baseline)).perSecond();
  }
}
