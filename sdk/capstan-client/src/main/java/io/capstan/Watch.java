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
 * The changes of some keys. Each subscriber gets a watch of its own, which goes on until it is
 * cancelled or fails. Its first page has no changes and says that it has begun; a page without
 * changes follows about once a second.
 *
 * <p>In a keyspace with history each change comes once, and those of a shard in their order. In an
 * EVENTUAL keyspace changes come as replicas merge them: one that is overwritten first may not
 * come, and one may come again, or after a later one; {@link Change#version} tells.
 *
 * <p>A row that the codecs cannot read, such as one of a lock or a queue, ends the watch.
 *
 * <p>A watch outlasts the loss of nodes. When it may have missed a change, because its subscriber
 * was too slow or its start is no longer kept, it fails with {@link Failure#REVISION_COMPACTED}.
 *
 * <p>Thread safety: immutable. Subscribers are called as futures complete: on the client's own
 * threads, where they must not block, unless {@link Capstan.Builder#callbacks} names an executor.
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
   * Where a watch that began now would begin. To keep a copy of rows with history, take it, then
   * read the rows at level STRONG, then watch {@link #from} it. In an EVENTUAL keyspace it lasts
   * only for a minute and for 8 MiB of writes: there, subscribe first, and read the rows once the
   * watch has begun.
   */
  public Bookmark bookmark() {
    Call.checkMayBlock();
    return Call.await(
        keyspace
            .caller()
            .read("bookmark", null, sender -> watches.now(keys).thenApply(Bookmark::new)));
  }

  /** The changes behind a bookmark of the same keys. */
  public Watch<K, V> from(Bookmark bookmark) {
    return new Watch<>(
        keyspace, keys, () -> CompletableFuture.completedFuture(bookmark.position()));
  }

  /** The changes from a revision on. For keys of several shards it can only be 1. */
  public Watch<K, V> fromRevision(long revision) {
    return new Watch<>(keyspace, keys, () -> watches.before(keys, revision));
  }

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
                subscriber.onError(Failures.told(failure, "watch of " + keyspace.name()));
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
