package io.capstan;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.consumer.ConsumerStore;
import io.capstan.consumer.ConsumerId;
import io.capstan.consumer.ConsumerState;
import io.capstan.observe.MicrometerListener;
import io.capstan.server.testing.Await;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;

/** A keyspace with a feed, a keyspace for effects, and the instances that a test has started. */
final class ConsumerFixture implements AutoCloseable {
  private static final AtomicInteger NEXT = new AtomicInteger();

  final String name = "source" + NEXT.incrementAndGet();
  final MeterRegistry registry = new SimpleMeterRegistry();
  final List<Throwable> failures = new CopyOnWriteArrayList<>();
  final Capstan client;
  final CapstanClient raw;
  final Keyspace<String, String> source;
  final Keyspace<String, String> effects;
  private final String seeds;
  private final List<Capstan> clients = new ArrayList<>();

  ConsumerFixture(String seeds) {
    this.seeds = seeds;
    client = open(builder());
    raw = CapstanClient.builder().seeds(seeds).deadline(Await.LONGEST).build();
    client.keyspaces().ensure(spec(), KeyspaceSpec.strong(name + "-effects"));
    source = client.keyspace(name);
    effects = client.keyspace(name + "-effects").at(Level.STRONG);
  }

  KeyspaceSpec spec() {
    return KeyspaceSpec.strong(name).feed(Duration.ofHours(1));
  }

  Capstan.Builder builder() {
    return Capstan.builder()
        .seeds(seeds)
        .deadline(Duration.ofSeconds(30))
        .listener(new MicrometerListener(registry));
  }

  Capstan open(Capstan.Builder builder) {
    Capstan opened = builder.build();
    clients.add(opened);
    return opened;
  }

  NamedConsumer<String, String> consumer() {
    return consumer(client).instanceTimeout(Duration.ofSeconds(10));
  }

  /** Returns a consumer whose instances are soon evicted. */
  NamedConsumer<String, String> consumer(Capstan through) {
    return through
        .consumer("worker", through.keyspace(name))
        .instanceTimeout(Duration.ofSeconds(2))
        .onFailure(failures::add);
  }

  /** Returns a handler that appends each value to the key's row in {@link #effects}. */
  BiConsumer<TransactionContext, ChangeEvent<String, String>> appending(Capstan through) {
    Keyspace<String, String> rows = through.keyspace(effects.name());
    return (tx, event) ->
        tx.put(
            rows,
            event.key(),
            tx.get(rows, event.key()).orElse("") + event.value().orElse("-") + " ");
  }

  ConsumerId id() {
    return new ConsumerId(name, "worker");
  }

  ConsumerStore store() {
    return new ConsumerStore(raw, ConsumerStore.DEFAULT_KEYSPACE);
  }

  ConsumerState state() {
    return store().read(id()).orElseThrow();
  }

  void awaitCaughtUp() {
    Await.untilPollingSlowly("the consumer has caught up", () -> consumer().lag().isZero());
  }

  void awaitOwners(int instances) {
    Await.untilPollingSlowly(
        instances + " instances share the work",
        () ->
            store()
                .read(id())
                .filter(state ->
                    state.alive().size() == instances
                        && state.alive().stream().allMatch(state::isBalanced))
                .isPresent());
  }

  static void assertContains(Object actual, String part) {
    assertTrue(actual.toString().contains(part), actual::toString);
  }

  @Override
  public void close() {
    clients.forEach(Capstan::close);
    raw.close();
  }
}
