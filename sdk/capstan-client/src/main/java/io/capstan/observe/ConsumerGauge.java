package io.capstan.observe;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.TimeGauge;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** The lag gauge of one consumer in one registry, which its instances in this process share. */
record ConsumerGauge(MeterRegistry registry, String keyspace, String consumer) {
  private record Registered(Meter meter, List<Supplier<Duration>> instances) {}

  /** Static, because several clients can report to one registry. Guarded by its own monitor. */
  private static final Map<ConsumerGauge, Registered> REGISTERED = new HashMap<>();

  /** Adds an instance, and returns the action that removes it. */
  Runnable add(Supplier<Duration> lag) {
    synchronized (REGISTERED) {
      Registered gauge = REGISTERED.computeIfAbsent(this, ConsumerGauge::register);
      gauge.instances.add(lag);
      return () -> remove(gauge, lag);
    }
  }

  private Registered register() {
    List<Supplier<Duration>> instances = new CopyOnWriteArrayList<>();
    Meter meter =
        TimeGauge.builder(
                "capstan.client.consumer.lag",
                instances,
                TimeUnit.MILLISECONDS,
                all ->
                    all.stream().mapToDouble(lag -> (double) lag.get().toMillis()).max().orElse(0))
            .description("The age of the oldest unhandled change")
            .tags("keyspace", keyspace, "consumer", consumer)
            .register(registry);
    return new Registered(meter, instances);
  }

  private void remove(Registered gauge, Supplier<Duration> lag) {
    synchronized (REGISTERED) {
      if (gauge.instances.remove(lag) && gauge.instances.isEmpty()) {
        REGISTERED.remove(this);
        registry.remove(gauge.meter);
      }
    }
  }
}
