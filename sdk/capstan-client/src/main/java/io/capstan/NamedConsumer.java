package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.consumer.ConsumerFeed;
import io.capstan.client.consumer.ConsumerStore;
import io.capstan.client.consumer.DeadLetter;
import io.capstan.client.consumer.StartPosition;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.consumer.ConsumerState;
import io.capstan.internal.sdk.callback.WaitingThread;
import io.capstan.internal.sdk.consumer.AtLeastOnceDelivery;
import io.capstan.internal.sdk.consumer.ConsumerDelivery;
import io.capstan.internal.sdk.consumer.ConsumerInstance;
import io.capstan.internal.sdk.consumer.ConsumerSettings;
import io.capstan.ring.KeyRanges;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A reader of a change feed whose bookmark is stored in the cluster. Its running instances, in any
 * processes, divide the keys among themselves. Each key's changes are handled in order. Immutable.
 *
 * <pre>{@code
 * ConsumerHandle mailer = client.consumer("mailer", orders).listen(event -> send(event.key()));
 * }</pre>
 *
 * <p>After any failure, including an exception from the handler, an instance {@linkplain #onFailure
 * reports it}, and retries with a backoff of up to 30 seconds. A change is skipped only by {@code
 * kv consumer skip}, or if the consumer has {@linkplain #deadLetters dead letters}. {@link
 * Failure#REVISION_COMPACTED} persists until a {@link #reset}: the consumer has fallen behind the
 * feed's retention, or its source was recovered, or was restored without its bookmark and effects.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public final class NamedConsumer<K, V> {
  private final Capstan capstan;
  private final AsyncKeyspace<K, V> source;
  private final ConsumerSettings settings;

  NamedConsumer(Capstan capstan, AsyncKeyspace<K, V> source, ConsumerSettings settings) {
    this.capstan = capstan;
    this.source = source;
    this.settings = settings;
  }

  private NamedConsumer<K, V> with(ConsumerSettings changed) {
    return new NamedConsumer<>(capstan, source, changed);
  }

  /** Returns a consumer of the keys with the encoded prefix, on which all instances must agree. */
  public NamedConsumer<K, V> prefix(K prefix) {
    return with(settings.withKeys(KeyRanges.prefix(ByteString.copyFrom(source.key(prefix)))));
  }

  /**
   * Returns a consumer that, if new or reset, starts at the oldest retained change instead of now.
   */
  public NamedConsumer<K, V> fromOldest() {
    return with(settings.withStart(StartPosition.OLDEST));
  }

  /**
   * Returns a consumer that, if new or reset, receives each existing row and then its changes. With
   * {@link #listen}, it also receives the removals of rows that the scan has not reached.
   */
  public NamedConsumer<K, V> fromScan() {
    return with(settings.withStart(StartPosition.SCAN));
  }

  /**
   * Returns a consumer whose events have their {@linkplain ChangeEvent#previous previous values}.
   * It fails to start unless the source has {@link KeyspaceSpec#feedPrevious}.
   */
  public NamedConsumer<K, V> withPrevious() {
    return with(settings.withPrevious());
  }

  /**
   * Returns a consumer that is stored in a dedicated STRONG keyspace other than {@code
   * capstan-consumers}. It needs the write role there, and the admin role if it has to create it.
   */
  public NamedConsumer<K, V> storedIn(String keyspace) {
    return with(settings.withStore(new ConsumerStore(settings.client(), keyspace)));
  }

  /**
   * Returns a consumer whose instances lose their keys after this long without contact to the
   * cluster. A slow handler does not count. The default is 10 seconds.
   *
   * @throws IllegalArgumentException unless the timeout is from one second to one hour
   */
  public NamedConsumer<K, V> instanceTimeout(Duration timeout) {
    if (timeout.compareTo(Duration.ofSeconds(1)) < 0
        || timeout.compareTo(Duration.ofHours(1)) > 0) {
      throw new IllegalArgumentException(
          "the instance timeout must be from 1 s to 1 h, not " + timeout);
    }
    return with(settings.withTimeout(timeout));
  }

  /**
   * Returns a consumer that passes each failure to {@code listener} on the {@linkplain
   * Capstan.Builder#callbacks callback executor}. Failures are also logged to {@code io.capstan}.
   */
  public NamedConsumer<K, V> onFailure(Consumer<? super Throwable> listener) {
    return with(settings.withListener(Objects.requireNonNull(listener, "the listener is null")));
  }

  /**
   * Returns a consumer that sets a change aside once the handler has failed for it {@code attempts}
   * times, and continues with the next. The dead letter commits together with the bookmark.
   * Failures of the cluster, such as an outage or a revoked role, do not count, even as a cause of
   * the handler's exception. The first 10 attempts take about a minute, and further ones 30 seconds
   * each.
   *
   * <p>The row {@code SOURCE/CONSUMER/change/ID} describes the change and the error in JSON, and
   * {@code SOURCE/CONSUMER/value/ID} has its value, if any. With {@link #withPrevious}, {@code
   * SOURCE/CONSUMER/previous/ID} has the value that it replaced. All stay until they are deleted.
   *
   * @param keyspace a STRONG keyspace without history. The consumer needs the write role there, and
   *     the admin role if it has to create it
   * @throws IllegalArgumentException if {@code attempts} is less than 1, or the keyspace is the
   *     source
   */
  public NamedConsumer<K, V> deadLetters(String keyspace, int attempts) {
    if (attempts < 1) {
      throw new IllegalArgumentException("a change needs at least 1 attempt, not " + attempts);
    }
    if (keyspace.equals(source.name())) {
      throw new IllegalArgumentException(
          settings.id() + " would receive its own dead letters; choose another keyspace for them");
    }
    return with(settings.withDeadLetters(new ConsumerSettings.DeadLetters(keyspace, attempts)));
  }

  /**
   * Starts an instance that handles each change at least once, on a thread of its own. The consumer
   * is created if necessary, and covers every write that is made after this returns.
   *
   * <p>After a crash, the changes since the stored bookmark are repeated in order. An instance that
   * has {@linkplain #instanceTimeout timed out} may finish one call after its successor has begun.
   *
   * @throws CapstanException if the instance cannot start, or the consumer needs a {@link #reset}
   */
  public ConsumerHandle listen(Consumer<? super ChangeEvent<K, V>> handler) {
    Objects.requireNonNull(handler, "the handler is null");
    return start(
        new AtLeastOnceDelivery(
            source.applicationKeys(),
            pending -> handler.accept(new ChangeEvent<>(source, pending))));
  }

  /**
   * Like {@link #listen}, but commits the handler's writes in one transaction with the bookmark, so
   * that they take effect exactly once, regardless of crashes, pauses and clocks.
   *
   * <p>The rules of {@link Transactions#run} apply: the handler may run repeatedly, and must have
   * no other side effects. Consecutive changes share a transaction as far as its limits allow.
   */
  public ConsumerHandle transact(
      BiConsumer<TransactionContext, ? super ChangeEvent<K, V>> handler) {
    Objects.requireNonNull(handler, "the handler is null");
    return start(
        new TransactionalDelivery<>(
            source,
            capstan.transactions().within(source.deadline()),
            capstan.keyspace(settings.store().keyspace(), Codec.bytes(), Codec.bytes()),
            handler));
  }

  /**
   * Returns the age of the oldest change after the stored bookmark, even if no instance runs. It is
   * zero if there is none, and the time since the start during a scan.
   *
   * @throws RefusedException if the consumer does not exist, or needs a {@link #reset}
   */
  public Duration lag() {
    return call(() -> {
      ConsumerState state =
          settings.store().read(settings.id()).orElseThrow(ConsumerSettings::absent);
      return settings.feed(state.record()).lag(state.bookmark());
    });
  }

  /**
   * Moves the bookmark to this object's start position, and sets its prefix. This creates the
   * consumer if necessary. Running instances continue from there, unless their prefix differs.
   */
  public void reset() {
    var unused =
        call(() -> {
          ensureStore();
          settings.store().reset(settings.id(), settings.keys(), settings.start());
          return true;
        });
  }

  /** Deletes the consumer, which stops its instances. Returns false if it did not exist. */
  public boolean delete() {
    return call(() -> settings.store().exists() && settings.store().delete(settings.id()));
  }

  private ConsumerHandle start(ConsumerDelivery delivery) {
    return call(() -> {
      if (settings.previous()) {
        ConsumerFeed.requirePrevious(settings.client(), settings.id());
      }
      ensureStore();
      settings.deadLetters().ifPresent(letters -> ensureDeadLetters(letters.keyspace()));
      settings.store().create(settings.id(), settings.keys(), settings.start());
      ConsumerState state =
          settings.store().read(settings.id()).orElseThrow(ConsumerSettings::absent);
      if (!state.record().getKeys().equals(settings.keys())) {
        throw ConsumerSettings.otherKeys();
      }
      ConsumerFeed feed = settings.feed(state.record());
      var unused = feed.lag(state.bookmark()); // fails after a gap
      ConsumerInstance instance = newInstance(delivery, feed.clock());
      instance.start();
      return new ConsumerHandle(instance);
    });
  }

  private ConsumerInstance newInstance(ConsumerDelivery delivery, InstantSource clock) {
    Caller caller = source.caller();
    return new ConsumerInstance(
        settings,
        delivery,
        caller.threads(),
        new ConsumerFailures(),
        clock,
        lag ->
            caller.listener().consumerStarted(settings.id().keyspace(), settings.id().name(), lag));
  }

  private void ensureStore() {
    String store = settings.store().keyspace();
    if (store.equals(source.name())) {
      throw new IllegalArgumentException(
          settings.id() + " would receive its own bookmarks; pass another keyspace to storedIn");
    }
    ensure(store, "its bookmark", KeyspaceSpec.strong(store).hashTags(), " --hash-tags");
  }

  private void ensureDeadLetters(String keyspace) {
    ensure(keyspace, "its dead letters", KeyspaceSpec.strong(keyspace), "");
    DeadLetter.checkWritable(settings.client(), keyspace, settings.id());
  }

  /** Creates a keyspace unless it exists, with whatever options. */
  private void ensure(String keyspace, String contents, KeyspaceSpec spec, String flags) {
    try {
      if (!new ConsumerStore(settings.client(), keyspace).exists()) {
        capstan.keyspaces().ensure(spec);
      }
    } catch (RefusedException e) {
      if (e.failure() != Failure.PERMISSION_DENIED) {
        throw e;
      }
      throw new RefusedException(
          e.failure(),
          "%s needs a keyspace for %s; have an administrator run kv keyspace create %s%s, and grant this user the write role on it"
              .formatted(settings.id(), contents, keyspace, flags),
          e);
    }
  }

  private <T> T call(Supplier<T> work) {
    source.caller().guard().requireOutside("call of a consumer");
    WaitingThread.checkMayBlock();
    try {
      return work.get();
    } catch (io.capstan.error.CapstanException e) {
      UnknownWrite.of(e).ifPresent(UnknownWrite::forget);
      throw Failures.of(e, settings.id().toString());
    }
  }
}
