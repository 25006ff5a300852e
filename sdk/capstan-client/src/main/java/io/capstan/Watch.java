package io.capstan;

import io.capstan.client.Watches;
import io.capstan.v1.KeyRange;
import io.capstan.v1.WatchPosition;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.function.Supplier;

/**
 * A publisher of the changes to a set of keys. Each subscriber gets an independent watch that runs
 * until it is canceled or fails. The first page is empty and signals that the watch has started.
 * Further empty pages report progress about once per second.
 *
 * <p>In a keyspace with history, each change is delivered exactly once, in order within its shard.
 * In an EVENTUAL keyspace, changes are delivered as replicas merge them: a change may be skipped if
 * it is overwritten first, and may be duplicated or reordered. Use {@link Change#version} to detect
 * duplicates and reordering.
 *
 * <p>The watch fails on a row that the codecs cannot decode, such as an internal row of a lock or
 * queue.
 *
 * <p>A watch survives node failures. It fails with {@link Failure#REVISION_COMPACTED} if it may
 * have missed a change, because the subscriber was too slow or the start position is no longer
 * retained.
 *
 * <p>Immutable. Subscribers are called on client threads, where they must not block, unless {@link
 * Capstan.Builder#callbacks} sets an executor.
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
      AsyncKeyspace<K, V> keyspace, KeyRange keys, Supplier<CompletionStage<WatchPosition>> start) {
    this.keyspace = keyspace;
    this.watches = keyspace.caller().keyspace().watches();
    this.keys = keys;
    this.start = start;
  }

  static <K, V> Watch<K, V> fromNow(AsyncKeyspace<K, V> keyspace, KeyRange keys) {
    return new Watch<>(keyspace, keys, () -> keyspace.caller().keyspace().watches().now(keys));
  }

  /**
   * Returns the current position of the change stream.
   *
   * <p>To mirror rows of a keyspace with history, take a bookmark, read the rows at level STRONG,
   * and then watch {@link #from} the bookmark. In an EVENTUAL keyspace, a bookmark expires after
   * one minute or 8 MiB of writes, so subscribe first and read the rows once the watch has started.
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
        keyspace, keys, () -> CompletableFuture.completedFuture(bookmark.position()));
  }

  /**
   * Returns a watch that starts at {@code revision}, inclusive. If the keys span several shards,
   * the revision must be 1.
   */
  public Watch<K, V> fromRevision(long revision) {
    return new Watch<>(keyspace, keys, () -> watches.before(keys, revision));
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
        .watch(keys, start, keyspace.caller().callbacks())
        .subscribe(
            new Flow.Subscriber<>() {
              @Override
              public void onSubscribe(Flow.Subscription subscription) {
                subscriber.onSubscribe(subscription);
              }

              @Override
              public void onNext(Watches.Page page) {
                subscriber.onNext(
                    new Changes<>(
                        page.changes().stream().map(Watch.this::decoded).toList(),
                        new Bookmark(page.next())));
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

  private Change<K, V> decoded(io.capstan.v1.Change change) {
    K key = keyspace.decodedKey(change.getKey().toByteArray());
    Optional<V> value =
        change.hasAfter()
            ? Optional.of(keyspace.value(key, change.getAfter().getValue().toByteArray()))
            : Optional.empty();
    return new Change<>(
        key,
        value,
        change.getRevision(),
        Optional.of(change.getVersion())
            .filter(bytes -> !bytes.isEmpty())
            .map(bytes -> new Version(bytes.toByteArray())));
  }
}
