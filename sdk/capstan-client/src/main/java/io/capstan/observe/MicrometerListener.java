package io.capstan.observe;

import io.capstan.CapstanException;
import io.capstan.RequestListener;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.util.Optional;

/**
 * A listener that records every request in the Micrometer timer {@code capstan.client.requests},
 * tagged with {@code verb}, {@code keyspace} and {@code outcome}. The outcome is {@code OK}, the
 * error code, or the class name of another exception, such as a codec's.
 */
public final class MicrometerListener implements RequestListener {
  private static final String NAME = "capstan.client.requests";

  private final MeterRegistry registry;

  /** Creates a listener that registers its timers with {@code registry}. */
  public MicrometerListener(MeterRegistry registry) {
    this.registry = registry;
  }

  @Override
  public Ending began(String verb, String keyspace) {
    Timer.Sample sample = Timer.start(registry);
    return failure ->
        sample.stop(
            registry.timer(NAME, "verb", verb, "keyspace", keyspace, "outcome", outcome(failure)));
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
