package io.capstan.sim.strong;

import io.capstan.client.CapstanClient;
import io.capstan.runtime.Futures;
import io.capstan.sim.strong.model.Count;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** A client with a near cache. It never writes, so only the feed can invalidate its rows. */
final class CachedReader {
  /** More than all rows need, because Caffeine's evictions do not depend only on the seed. */
  private static final long CACHE_BYTES = 1 << 20;

  private static final int PAUSE_MILLIS_MAX = 200;

  private final StrongRun run;
  private final SplittableRandom random;
  private final Application application;
  private final Keys keys;
  private final int boundMillis;
  private final boolean wantsReceipts;

  CachedReader(int number, StrongRun run, SplittableRandom random) {
    this.run = run;
    this.random = random;
    String keyspace = StrongPlan.oneOf(Keys.KEYSPACES, random);
    this.keys = run.keys.registers().in(keyspace);
    this.boundMillis = random.nextInt(300, 1_500);
    this.wantsReceipts = random.nextBoolean();
    this.application =
        Application.connect(
            number,
            run,
            random.split(),
            CapstanClient.builder()
                .nearCache(keyspace, CACHE_BYTES, run.cachePages)
                .onNearCacheWarning(warning -> run.verdict.trace(() -> warning)));
  }

  /** Reads until the faults end. It awaits no response, so it also reads during a partition. */
  void start() {
    if (run.events.nowNanos() < TimeUnit.MILLISECONDS.toNanos(StrongPlan.MILLIS)) {
      CompletionStage<Void> read = read();
      if (read.toCompletableFuture().isDone()) { // without a request
        run.verdict.count(Count.CACHED_READS);
        run.verdict.count(Count.CACHED_READS_IN_PARTITIONS, run.cluster.network().isCut() ? 1 : 0);
      }
      Futures.reportFailure(application.toleratingFaults(read));
      application.process.after(Duration.ofMillis(random.nextInt(PAUSE_MILLIS_MAX)), this::start);
    }
  }

  private CompletionStage<Void> read() {
    return new Reads(application, random)
        .bounded(
            random.nextInt(4) > 0 ? List.of(keys.one(random)) : keys.some(3, random),
            Duration.ofMillis(random.nextInt(boundMillis, 2 * boundMillis)),
            wantsReceipts);
  }
}
