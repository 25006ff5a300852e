package io.capstan.internal.sdk.consumer;

import io.capstan.client.CapstanClient;
import io.capstan.client.consumer.ConsumerFeed;
import io.capstan.client.consumer.ConsumerStore;
import io.capstan.client.consumer.FailureStore;
import io.capstan.client.consumer.StartPosition;
import io.capstan.consumer.ConsumerId;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.KeyRange;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/** The options of a named consumer. */
public record ConsumerSettings(
    CapstanClient client,
    ConsumerId id,
    ConsumerStore store,
    KeyRange keys,
    StartPosition start,
    Duration timeout,
    Consumer<? super Throwable> listener,
    Optional<DeadLetters> deadLetters,
    boolean previous) {
  /** The keyspace in which a change is set aside after a number of failed attempts. */
  public record DeadLetters(String keyspace, int attempts) {}

  public ConsumerSettings(CapstanClient client, String keyspace, String name) {
    this(
        client,
        new ConsumerId(keyspace, name),
        new ConsumerStore(client, ConsumerStore.DEFAULT_KEYSPACE),
        KeyRanges.ALL,
        StartPosition.NOW,
        Duration.ofSeconds(10),
        failure -> {},
        Optional.empty(),
        /* previous= */ false);
  }

  public ConsumerSettings withStore(ConsumerStore store) {
    return new ConsumerSettings(
        client, id, store, keys, start, timeout, listener, deadLetters, previous);
  }

  public ConsumerSettings withKeys(KeyRange keys) {
    return new ConsumerSettings(
        client, id, store, keys, start, timeout, listener, deadLetters, previous);
  }

  public ConsumerSettings withStart(StartPosition start) {
    return new ConsumerSettings(
        client, id, store, keys, start, timeout, listener, deadLetters, previous);
  }

  public ConsumerSettings withTimeout(Duration timeout) {
    return new ConsumerSettings(
        client, id, store, keys, start, timeout, listener, deadLetters, previous);
  }

  public ConsumerSettings withListener(Consumer<? super Throwable> listener) {
    return new ConsumerSettings(
        client, id, store, keys, start, timeout, listener, deadLetters, previous);
  }

  public ConsumerSettings withDeadLetters(DeadLetters letters) {
    return new ConsumerSettings(
        client, id, store, keys, start, timeout, listener, Optional.of(letters), previous);
  }

  public ConsumerSettings withPrevious() {
    return new ConsumerSettings(
        client, id, store, keys, start, timeout, listener, deadLetters, /* previous= */ true);
  }

  FailureStore failures() {
    return store.failures(id);
  }

  public ConsumerFeed feed(ConsumerRecord record) {
    return new ConsumerFeed(client, store, id, record, previous);
  }

  public static CapstanException absent() {
    return CapstanException.of(
        Failure.ROW_ABSENT,
        "the consumer was deleted or never started; start an instance to create it");
  }

  public static CapstanException otherKeys() {
    return CapstanException.of(
        Failure.INVALID_ARGUMENT,
        "the stored consumer has another prefix; choose another name, or call reset() to change it");
  }
}
