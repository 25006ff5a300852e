package io.capstan.jepsen.lab.feed;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.Receipt;
import io.capstan.client.RequestOptions;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.checker.feed.CacheChecker;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Recorder;
import io.capstan.runtime.Futures;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;

/**
 * A client that makes BOUNDED reads through its near cache. It never writes, so that only the feed
 * can invalidate its rows. Not thread-safe.
 */
record CachedReader(
    String site,
    CapstanClient client,
    Recorder recorder,
    AtomicInteger ids,
    RandomGenerator random) {
  static final Duration BOUND = Duration.ofSeconds(1);

  private static final RequestOptions OPTIONS =
      RequestOptions.DEFAULT.withLevel(Level.bounded(BOUND)).withReceipt(true);

  /** Starts a read without waiting for it, so that a miss during a partition hides no stale hit. */
  void readOnce() {
    String key = Writer.anyRegister(random);
    Event invoke = recorder.invoke(ids.getAndIncrement(), site, "bounded", "read", key, null);
    Futures.onCompletion(
        client.keyspaceAsync(FeedRun.KEYSPACE).with(OPTIONS).get(key.getBytes(UTF_8)),
        (answer, failure) -> {
          if (failure != null) {
            recorder.end(
                invoke, Event.Type.FAIL, null, "", CapstanException.from(failure).failure().name());
            return;
          }
          Receipt receipt = answer.receipt().orElseThrow();
          recorder.end(
              invoke,
              Event.Type.OK,
              answer.value().map(row -> new String(row.bytes(), UTF_8)).orElse(null),
              receipt.fromCache() ? CacheChecker.CACHE : receipt.served().getServedBy(),
              "at most " + receipt.served().getStalenessBoundMillis() + " ms stale");
        });
  }
}
