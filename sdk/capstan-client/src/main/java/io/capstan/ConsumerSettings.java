package io.capstan;

import io.capstan.client.CapstanClient;
import io.capstan.client.consumer.ConsumerFeed;
import io.capstan.client.consumer.ConsumerId;
import io.capstan.client.consumer.ConsumerStore;
import io.capstan.client.consumer.FailureStore;
import io.capstan.client.consumer.StartPosition;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.KeyRange;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/** The options of a {@link NamedConsumer}. */
record ConsumerSettings(
    CapstanClient client,
    ConsumerId id,
    ConsumerStore store,
    KeyRange keys,
    StartPosition start,
    Duration timeout,
    Consumer<? super Throwable> listener,
    Optional<DeadLetters> deadLetters) {
  /** The keyspace in which a change is set aside after a number of failed attempts. */
  record DeadLetters(String keyspace, int attempts) {}

  ConsumerSettings(CapstanClient client, String keyspace, String name) {
    this(
        client,
        new ConsumerId(keyspace, name),
        new ConsumerStore(client, ConsumerStore.DEFAULT_KEYSPACE),
        KeyRanges.ALL,
        StartPosition.NOW,
        Duration.ofSeconds(10),
        failure -> {},
        Optional.empty());
  }

  ConsumerSettings withStore(ConsumerStore store) {
    return new ConsumerSettings(client, id, store, keys, start, timeout, listener, deadLetters);
  }

  ConsumerSettings withKeys(KeyRange keys) {
    return new ConsumerSettings(client, id, store, keys, start, timeout, listener, deadLetters);
  }

  ConsumerSettings withStart(StartPosition start) {
    return new ConsumerSettings(client, id, store, keys, start, timeout, listener, deadLetters);
  }

  ConsumerSettings withTimeout(Duration timeout) {
    return new ConsumerSettings(client, id, store, keys, start, timeout, listener, deadLetters);
  }

  ConsumerSettings withListener(Consumer<? super Throwable> listener) {
    return new ConsumerSettings(client, id, store, keys, start, timeout, listener, deadLetters);
  }

  ConsumerSettings withDeadLetters(DeadLetters letters) {
    return new ConsumerSettings(
        client, id, store, keys, start, timeout, listener, Optional.of(letters));
  }

  FailureStore failures() {
    return store.failures(id);
  }

  ConsumerFeed feed(ConsumerRecord record) {
    return new ConsumerFeed(client, store, id, record);
  }

  static io.capstan.error.CapstanException absent() {
    return io.capstan.error.CapstanException.of(
        io.capstan.error.Failure.ROW_ABSENT,
        "the consumer was deleted or never started; start an instance to create it");
  }

  static io.capstan.error.CapstanException otherKeys() {
    return io.capstan.error.CapstanException.of(
        io.capstan.error.Failure.INVALID_ARGUMENT,
        "the stored consumer has another prefix; choose another name, or call reset() to change it");
  }
}
