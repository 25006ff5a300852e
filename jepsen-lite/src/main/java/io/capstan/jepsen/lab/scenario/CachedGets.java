package io.capstan.jepsen.lab.scenario;

import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.bench.Distribution;
import io.capstan.client.bench.Workload;
import java.time.Duration;

/**
 * The measurement of the requests that a near cache removes from 99% Zipfian gets at BOUNDED(1 s)
 * and 1% puts. The nodes count the requests, so the feed's polls are included.
 */
final class CachedGets {
  private static final String REQUESTS = "capstan_client_requests_total";
  private static final String KEYSPACE = "cached";
  private static final double REMOVED_PERCENT_MIN = 80;

  private final FeedBench bench;
  private final int keys;

  CachedGets(FeedBench bench) {
    this.bench = bench;
    this.keys = bench.report().setting("KV_FEED_CACHE_KEYS", bench.brief() ? 10_000 : 100_000);
  }

  void measure() throws InterruptedException {
    long mebibytes = bench.report().setting("KV_FEED_CACHE_MIB", bench.brief() ? 2 : 16);
    bench.create(FeedBench.strong(KEYSPACE).setFeedRetentionMillis(FeedBench.RETENTION_MILLIS));
    Workload uncached = workload(bench.cluster().client());
    bench.run(uncached::fillNext, FeedBench.TIMEOUT);
    double without = requestsPerOperation("uncached", uncached, bench.brief() ? 1 : 3);
    double needed = Math.min(1, without); // the cache gets no credit for retries and hedges
    try (CapstanClient client = bench.newClient().nearCache(KEYSPACE, mebibytes << 20).build()) {
      double with = requestsPerOperation("cached", workload(client), bench.brief() ? 3 : 6);
      bench.report().put("cache_used_mib", client.nearCache(KEYSPACE).bytes() / (double) (1 << 20));
      bench.atLeast(
          "cache_removed_requests_percent", 100 * (1 - with / needed), REMOVED_PERCENT_MIN);
    }
  }

  private Workload workload(CapstanClient client) {
    var bounded = RequestOptions.DEFAULT.withLevel(Level.bounded(Duration.ofSeconds(1)));
    int bytes = FeedBench.VALUE_BYTES;
    return new Workload(
        client.keyspaceAsync(KEYSPACE).with(bounded), keys, Distribution.ZIPFIAN, 1, bytes, bytes);
  }

  /** Warms up for as long as it then measures. */
  private double requestsPerOperation(String name, Workload load, int seconds)
      throws InterruptedException {
    bench.run(load::next, Duration.ofSeconds(seconds));
    long before = bench.cluster().total(REQUESTS);
    FeedBench.Count count = bench.run(load::next, Duration.ofSeconds(seconds));
    double requests = (bench.cluster().total(REQUESTS) - before) / (double) count.operations();
    bench.report().put(name + "_per_second", count.perSecond());
    bench.report().put(name + "_requests_per_operation", requests);
    return requests;
  }
}
