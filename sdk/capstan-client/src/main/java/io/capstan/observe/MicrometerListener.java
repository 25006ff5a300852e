package io.capstan.observe;

import io.capstan.CapstanException;
import io.capstan.NearCache;
import io.capstan.RequestListener;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A listener that records every request in the Micrometer timer {@code capstan.client.requests},
 * tagged with {@code verb}, {@code keyspace} and {@code outcome}. The outcome is {@code OK}, the
 * error code, or the class name of another exception, such as a codec's. The counter {@code
 * capstan.client.superseded}, tagged with {@code verb} and {@code keyspace}, counts discarded
 * writes.
 */
public final class MicrometerListener implements RequestListener {
  private static final String NAME = "capstan.client.requests";
  private static final String SUPERSEDED = "capstan.client.superseded";

  private final MeterRegistry registry;

  /** Creates a listener that registers its timers with {@code registry}. */
  public MicrometerListener(MeterRegistry registry) {
    this.registry = registry;
  }

  @Override
  public Ending began(String verb, String keyspace) {
    Timer.Sample sample = Timer.start(registry);
    return new Ending() {
      @Override
      public void superseded(long writes) {
        registry.counter(SUPERSEDED, "verb", verb, "keyspace", keyspace).increment((double) writes);
      }

      @Override
      public void ended(Optional<Throwable> failure) {
        sample.stop(
            registry.timer(NAME, "verb", verb, "keyspace", keyspace, "outcome", outcome(failure)));
      }
    };
  }

  /** Registers {@code capstan.client.cache.hits}, {@code .misses} and {@code .size} by keyspace. */
  @Override
  public void nearCacheCreated(NearCache cache) {
    Tags tags = Tags.of("keyspace", cache.keyspace());
    registry.more().counter("capstan.client.cache.hits", tags, cache, NearCache::hits);
    registry.more().counter("capstan.client.cache.misses", tags, cache, NearCache::misses);
    Gauge.builder("capstan.client.cache.size", cache, NearCache::bytes)
        .tags(tags)
        .baseUnit("bytes")
        .register(registry);
  }

  /**
   * Registers the gauge {@code capstan.client.consumer.lag}, tagged with {@code keyspace} and
   * {@code consumer}.
   */
  @Override
  public Runnable consumerStarted(String keyspace, String consumer, Supplier<Duration> lag) {
    return new ConsumerGauge(registry, keyspace, consumer).add(lag);
  }

  private static String outcome(Optional<Throwable> failure) {
    return failure.map(MicrometerListener::name).orElse("OK");
  }

  private static String name(Throwable failure) {
    return failure instanceof CapstanException error
        ? error.failure().name()
        : failure.getClass().getSimpleName();
  }
}
