package io.capstan;

import io.capstan.client.CapstanClient;
import io.capstan.client.consumer.ConsumerFeed;
import io.capstan.client.consumer.ConsumerId;
import io.capstan.client.consumer.ConsumerStore;
import io.capstan.client.consumer.StartPosition;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.KeyRange;
import java.time.Duration;
import java.util.function.Consumer;

/** The options of a {@link NamedConsumer}. */
record ConsumerSettings(
    CapstanClient client,
    ConsumerId id,
    ConsumerStore store,
    KeyRange keys,
    StartPosition start,
    Duration timeout,
    Consumer<? super Throwable> listener) {
  ConsumerSettings(CapstanClient client, String keyspace, String name) {
    this(
        client,
        new ConsumerId(keyspace, name),
        new ConsumerStore(client, ConsumerStore.DEFAULT_KEYSPACE),
        KeyRanges.ALL,
        StartPosition.NOW,
        Duration.ofSeconds(10),
        failure -> {});
  }

  ConsumerSettings withStore(ConsumerStore store) {
    return new ConsumerSettings(client, id, store, keys, start, timeout, listener);
  }

  ConsumerSettings withKeys(KeyRange keys) {
    return new ConsumerSettings(client, id, store, keys, start, timeout, listener);
  }

  ConsumerSettings withStart(StartPosition start) {
    return new ConsumerSettings(client, id, store, keys, start, timeout, listener);
  }

  ConsumerSettings withTimeout(Duration timeout) {
    return new ConsumerSettings(client, id, store, keys, start, timeout, listener);
  }

  ConsumerSettings withListener(Consumer<? super Throwable> listener) {
    return new ConsumerSettings(client, id, store, keys, start, timeout, listener);
  }

  ConsumerFeed feed(ConsumerRecord record) {
    return new ConsumerFeed(client, id, record);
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
