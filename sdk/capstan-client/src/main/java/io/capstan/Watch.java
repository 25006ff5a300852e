package io.capstan;

import io.capstan.client.Watches;
import io.capstan.v1.KeyRange;
import io.capstan.v1.WatchPosition;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The changes to a set of keys, which are consumed by a {@linkplain #listen handler}, a {@linkplain
 * #open blocking loop} or a {@linkplain #subscribe subscriber}. Each gets an independent watch that
 * runs until it is canceled or fails. A subscriber's first page is empty and signals that the watch
 * has started. Further empty pages report progress about once per second.
 *
 * <p>In a STRONG keyspace, each change is delivered exactly once: in order per key with a change
 * feed, and per shard with history. A SESSION read of a key is never older than its delivered
 * changes. In an EVENTUAL keyspace, changes are delivered as replicas merge them: a change may be
 * skipped if it is overwritten first, and may be duplicated or reordered. Use {@link
 * Change#version} to detect duplicates and reordering.
 *
 * <p>A watch that delivers {@link Change}s fails on a row that the codecs cannot decode. To
 * continue past such rows, use {@link #listenEvents} or {@link WatchCursor#events}, and catch the
 * {@link CodecException} of the event's accessors.
 *
 * <p>A watch survives node failures. It fails with {@link Failure#REVISION_COMPACTED} if it may
 * have missed a change, because the subscriber was too slow or the start position is no longer
 * retained. For a handler or loop, the client reads up to 16 MiB ahead, so only a consumer that is
 * further behind depends on the retention.
 *
 * <p>Immutable. Handlers and subscribers run on the {@linkplain Capstan.Builder#callbacks callback
 * executor}, where by default they may block and use the client.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public final class Watch<K, V> implements Flow.Publisher<Changes<K, V>> {
  private final AsyncKeyspace<K, V> keyspace;
  private final Watches watches;
  private final KeyRange keys;
  private final Supplier<CompletionStage<WatchPosition>> start;

  private Watch(
      AsyncKeyspace<K, V> keyspace,
      Watches watches,
      KeyRange keys,
      Supplier<CompletionStage<WatchPosition>> start) {
    this.keyspace = keyspace;
    this.watches = watches;
    this.keys = keys;
    this.start = start;
  }

  static <K, V> Watch<K, V> fromNow(AsyncKeyspace<K, V> keyspace, KeyRange keys) {
    Watches watches = keyspace.caller().keyspace().watches();
    return new Watch<>(keyspace, watches, keys, () -> watches.now(keys));
  }

  /**
   * Returns a watch whose events have their {@linkplain ChangeEvent#previous previous values}. It
   * fails to start unless the keyspace has {@link KeyspaceSpec#feedPrevious} or history.
   */
  public Watch<K, V> withPrevious() {
    return new Watch<>(keyspace, watches.withPrevious(), keys, start);
  }

  /**
   * Returns the current position of the change stream.
   *
   * <p>To mirror rows of a STRONG keyspace, use {@link #fromScan}. In an EVENTUAL keyspace, a
   * bookmark expires after one minute or 8 MiB of writes, so subscribe first and read the rows once
   * the watch has started.
   */
  public Bookmark bookmark() {
    return Call.await(
        keyspace
            .caller()
            .blocking()
            .read("bookmark", null, sender -> watches.now(keys).thenApply(Bookmark::new)));
  }

  /**
   * Returns a watch that resumes after {@code bookmark}, which must come from a watch of the same
   * keys.
   */
  public Watch<K, V> from(Bookmark bookmark) {
    return new Watch<>(
        keyspace, watches, keys, () -> CompletableFuture.completedFuture(bookmark.position()));
  }

  /**
   * Returns a watch that delivers each existing row and then its changes, without a gap or a
   * duplicate. Changes to some rows can arrive before others are scanned, and a bookmark also
   * resumes an unfinished scan. Requires a change feed or history.
   *
   * @see WatchHandle#scanned
   * @see WatchCursor#initialEvents
   * @see Bookmark#isScanning
   */
  public Watch<K, V> fromScan() {
    return new Watch<>(keyspace, watches, keys, () -> watches.scan(keys));
  }

  /**
   * Returns a watch that starts at the oldest retained change. A change feed may skip changes that
   * its time or size limit is about to remove. Requires a change feed or history.
   */
  public Watch<K, V> fromOldest() {
    return new Watch<>(keyspace, watches, keys, () -> watches.oldest(keys));
  }

  /**
   * Returns a watch of a keyspace with history that starts at {@code revision}, inclusive. If the
   * keys span several shards, the revision must be 1.
   */
  public Watch<K, V> fromRevision(long revision) {
    return new Watch<>(keyspace, watches, keys, () -> watches.before(keys, revision));
  }

  /**
   * Starts a watch that passes each change to {@code handler}, in order and one at a time. Blocks
   * until the watch has started, so it covers every write that is made after this returns.
   *
   * <p>If the handler throws or the watch fails, the watch stops. The exception is logged to {@code
   * io.capstan} and exposed by the handle.
   *
   * @throws CapstanException if the watch cannot start
   */
  public WatchHandle listen(Consumer<? super Change<K, V>> handler) {
    Objects.requireNonNull(handler, "the handler is null");
    return listenEvents(event -> handler.accept(event.change()));
  }

  /**
   * Like {@link #listen}, but passes each change with its cause, time, transaction and bookmark.
   */
  public WatchHandle listenEvents(Consumer<? super ChangeEvent<K, V>> handler) {
    Objects.requireNonNull(handler, "the handler is null");
    return WatchHandle.start(
        startBuffer(), item -> handler.accept(event(item)), keyspace.caller().threads());
  }

  /**
   * Starts a watch for a blocking loop. Blocks until the watch has started, so it covers every
   * write that is made after this returns. The caller must close the cursor.
   *
   * @throws CapstanException if the watch cannot start
   */
  public WatchCursor<K, V> open() {
    return new WatchCursor<>(startBuffer(), this::event);
  }

  private WatchBuffer startBuffer() {
    keyspace.caller().guard().requireOutside("watch");
    WatchBuffer buffer =
        new WatchBuffer(
            "watch of " + keyspace.name(), keyspace.caller().threads(), keyspace.applicationKeys());
    buffer.start(watches.quiet().watch(keys, start, Runnable::run));
    return buffer;
  }

  /**
   * Starts an independent watch for {@code subscriber}. Cancel the subscription to stop it.
   * Failures are reported to {@link Flow.Subscriber#onError}.
   *
   * @throws NullPointerException if {@code subscriber} is null
   */
  @Override
  public void subscribe(Flow.Subscriber<? super Changes<K, V>> subscriber) {
    Objects.requireNonNull(subscriber, "the subscriber is null");
    watches
        .watch(keys, start, keyspace.caller().threads())
        .subscribe(
            new Flow.Subscriber<>() {
              @Override
              public void onSubscribe(Flow.Subscription subscription) {
                subscriber.onSubscribe(subscription);
              }

              @Override
              public void onNext(Watches.Page page) {
                subscriber.onNext(new Changes<>(decoded(page), new Bookmark(page.next())));
              }

              @Override
              public void onError(Throwable failure) {
                subscriber.onError(Failures.translate(failure, "watch of " + keyspace.name()));
              }

              @Override
              public void onComplete() {
                subscriber.onComplete();
              }
            });
  }

  private ChangeEvent<K, V> event(WatchBuffer.Item item) {
    return new ChangeEvent<>(keyspace, item.change(), item.after());
  }

  private List<Change<K, V>> decoded(Watches.Page page) {
    return keyspace.applicationKeys().select(page.changes()).stream()
        .map(change -> new ChangeEvent<>(keyspace, change, page::next).change())
        .toList();
  }
}
