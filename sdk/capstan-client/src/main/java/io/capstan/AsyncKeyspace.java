package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.Expected;
import io.capstan.client.RangeDeletion;
import io.capstan.client.Row;
import io.capstan.client.ScanRange;
import io.capstan.client.Value;
import io.capstan.client.WriteResult;
import io.capstan.internal.sdk.recipe.ApplicationKeys;
import io.capstan.internal.sdk.request.KeyText;
import io.capstan.ring.KeyRanges;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The non-blocking counterpart of {@link Keyspace}, which documents each operation. Immutable.
 *
 * <p>Every future completes by its request's deadline, exceptionally with a {@link
 * CapstanException} if the request failed. Callbacks, decoding and functions run on the {@linkplain
 * Capstan.Builder#callbacks callback executor}. By default they may block, and those of different
 * calls may run concurrently.
 *
 * <p>Canceling a future does not cancel its request, so a write may still be applied.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public final class AsyncKeyspace<K, V> {
  private final Caller caller;
  private final Codec<K> keys;
  private final Codec<V> values;
  private final Duration deadline;
  private final boolean reverse;

  AsyncKeyspace(Caller caller, Codec<K> keys, Codec<V> values, Duration deadline) {
    this(caller, keys.forKeys(), values, deadline, false);
  }

  private AsyncKeyspace(
      Caller caller, Codec<K> keys, Codec<V> values, Duration deadline, boolean reverse) {
    this.caller = caller;
    this.keys = keys;
    this.values = values;
    this.deadline = deadline;
    this.reverse = reverse;
  }

  /** Returns the name of this keyspace. */
  public String name() {
    return caller.keyspace().name();
  }

  /** Returns a view that reads at {@code level} instead of the keyspace's default level. */
  public AsyncKeyspace<K, V> at(Level level) {
    return with(caller.with(caller.keyspace().options().withLevel(level.raw())));
  }

  /** Returns a view whose requests use {@code deadline} instead of the client's deadline. */
  public AsyncKeyspace<K, V> within(Duration deadline) {
    Caller bounded = caller.with(caller.keyspace().options().withDeadline(deadline));
    return new AsyncKeyspace<>(bounded, keys, values, deadline, reverse);
  }

  /** Returns a view whose requests wait for {@code quorum} replicas. EVENTUAL keyspaces only. */
  public AsyncKeyspace<K, V> waitingFor(Quorum quorum) {
    return with(caller.with(caller.keyspace().options().withQuorum(quorum.raw())));
  }

  /** Returns a view whose requests belong to {@code session} instead of the default session. */
  public AsyncKeyspace<K, V> in(Session session) {
    return with(caller.in(session));
  }

  /**
   * Returns a view that passes the {@link Receipt} of each response to {@code consumer} before the
   * call completes.
   */
  public AsyncKeyspace<K, V> receipts(Consumer<Receipt> consumer) {
    return with(caller.receipts(consumer));
  }

  /** Returns a view that scans in the opposite order. Reversing twice restores ascending order. */
  public AsyncKeyspace<K, V> reversed() {
    return new AsyncKeyspace<>(caller, keys, values, deadline, !reverse);
  }

  /** Returns a view for one call, which this thread must then await. */
  AsyncKeyspace<K, V> blocking() {
    return with(caller.blocking());
  }

  private AsyncKeyspace<K, V> with(Caller other) {
    return new AsyncKeyspace<>(other, keys, values, deadline, reverse);
  }

  /**
   * Reads the value of {@code key}. The result is empty if the row does not exist.
   *
   * @see Keyspace#get
   */
  public CompletableFuture<Optional<V>> get(K key) {
    return caller.read("get", key, sender -> row(sender, key), row -> value(key, row));
  }

  /**
   * Reads a row with its version and expiration time. The result is empty if the row does not
   * exist.
   *
   * @see Keyspace#entry
   */
  public CompletableFuture<Optional<Entry<K, V>>> entry(K key) {
    return caller.read(
        "entry",
        key,
        sender -> row(sender, key),
        row ->
            row.map(found ->
                new Entry<>(
                    key,
                    value(key, found.bytes()),
                    new Version(found.version()),
                    found.expiresAt())));
  }

  /**
   * Checks whether a row exists for {@code key}.
   *
   * @see Keyspace#exists
   */
  public CompletableFuture<Boolean> exists(K key) {
    return caller.read("exists", key, sender -> row(sender, key).thenApply(Optional::isPresent));
  }

  /**
   * Reads the values of the keys that exist, in the order of {@code wanted}.
   *
   * @see Keyspace#getAll
   */
  public CompletableFuture<Map<K, V>> getAll(Collection<K> wanted) {
    return caller.read(
        "getAll",
        null,
        sender -> ManyRows.get(sender, wanted, keys, (key, row) -> value(key, row.bytes())));
  }

  /**
   * Writes a value without a TTL, replacing any existing one. The result is the version of the
   * write.
   *
   * @see Keyspace#put(Object, Object)
   */
  public CompletableFuture<Version> put(K key, V value) {
    return put(key, value, Duration.ZERO);
  }

  /**
   * Writes a value with the given TTL, replacing any existing one. The result is the version of the
   * write.
   *
   * @see Keyspace#put(Object, Object, Duration)
   */
  public CompletableFuture<Version> put(K key, V value, Duration ttl) {
    return caller.write(
        "put",
        key,
        sender -> sender.keyspace().put(key(key), value(value), ttl).thenApply(sender::answered),
        AsyncKeyspace::version);
  }

  static Version version(WriteResult.Put put) {
    return new Version(put.version(), put.superseded());
  }

  /**
   * Writes each row independently, without a TTL. The result has the version or the failure of each
   * row.
   *
   * @see Keyspace#putAll(Map)
   */
  public CompletableFuture<PutAllResult<K>> putAll(Map<K, V> rows) {
    return putAll(rows, Duration.ZERO);
  }

  /**
   * Writes each row independently, with the given TTL. The result has the version or the failure of
   * each row.
   *
   * @see Keyspace#putAll(Map, Duration)
   */
  public CompletableFuture<PutAllResult<K>> putAll(Map<K, V> rows, Duration ttl) {
    return caller.write("putAll", null, sender -> ManyRows.put(sender, rows, keys, values, ttl));
  }

  /**
   * Atomically writes a value without a TTL if the row does not exist.
   *
   * @see Keyspace#putIfAbsent(Object, Object)
   */
  public CompletableFuture<Conditional<V>> putIfAbsent(K key, V value) {
    return putIfAbsent(key, value, Duration.ZERO);
  }

  /**
   * Atomically writes a value with the given TTL if the row does not exist.
   *
   * @see Keyspace#putIfAbsent(Object, Object, Duration)
   */
  public CompletableFuture<Conditional<V>> putIfAbsent(K key, V value, Duration ttl) {
    return caller.write(
        "putIfAbsent",
        key,
        sender -> updates(sender).compareAndSet(key, Expected.absent(), value, ttl));
  }

  /**
   * Atomically writes a value without a TTL if the row exists.
   *
   * @see Keyspace#putIfPresent(Object, Object)
   */
  public CompletableFuture<Conditional<V>> putIfPresent(K key, V value) {
    return putIfPresent(key, value, Duration.ZERO);
  }

  /**
   * Atomically writes a value with the given TTL if the row exists.
   *
   * @see Keyspace#putIfPresent(Object, Object, Duration)
   */
  public CompletableFuture<Conditional<V>> putIfPresent(K key, V value, Duration ttl) {
    return caller.write(
        "putIfPresent",
        key,
        sender -> updates(sender).compareAndSet(key, Expected.present(), value, ttl));
  }

  /**
   * Atomically writes a value without a TTL if the row has the {@code expected} value.
   *
   * @see Keyspace#replaceValue(Object, Object, Object)
   */
  public CompletableFuture<Conditional<V>> replaceValue(K key, V expected, V value) {
    return replaceValue(key, expected, value, Duration.ZERO);
  }

  /**
   * Atomically writes a value with the given TTL if the row has the {@code expected} value.
   *
   * @see Keyspace#replaceValue(Object, Object, Object, Duration)
   */
  public CompletableFuture<Conditional<V>> replaceValue(K key, V expected, V value, Duration ttl) {
    return caller.write(
        "replaceValue",
        key,
        sender -> updates(sender).replaceValue(key, condition(expected), value, ttl));
  }

  /**
   * Atomically writes a value without a TTL if the row has the {@code expected} version.
   *
   * @see Keyspace#replace(Object, Version, Object)
   */
  public CompletableFuture<Conditional<V>> replace(K key, Version expected, V value) {
    return replace(key, expected, value, Duration.ZERO);
  }

  /**
   * Atomically writes a value with the given TTL if the row has the {@code expected} version.
   *
   * @see Keyspace#replace(Object, Version, Object, Duration)
   */
  public CompletableFuture<Conditional<V>> replace(K key, Version expected, V value, Duration ttl) {
    return caller.write(
        "replace",
        key,
        sender ->
            updates(sender).compareAndSet(key, Expected.version(expected.toBytes()), value, ttl));
  }

  /**
   * Deletes a row. The result is whether it existed.
   *
   * @see Keyspace#delete(Object)
   */
  public CompletableFuture<Boolean> delete(K key) {
    return deleteRow(key, WriteResult.Delete::existed);
  }

  /**
   * Deletes a row. The result says whether it existed and whether the delete was discarded.
   *
   * @see Keyspace#deleteWithOutcome
   */
  public CompletableFuture<WriteOutcome> deleteWithOutcome(K key) {
    return deleteRow(key, WriteOutcome::answered);
  }

  private <T> Call<T> deleteRow(K key, Function<WriteResult.Delete, T> returned) {
    return caller.write(
        "delete",
        key,
        sender -> sender.keyspace().delete(key(key)).thenApply(sender::answered),
        returned);
  }

  /**
   * Atomically deletes a row if it has the {@code expected} version.
   *
   * @see Keyspace#delete(Object, Version)
   */
  public CompletableFuture<Conditional<V>> delete(K key, Version expected) {
    return caller.write(
        "delete",
        key,
        sender -> updates(sender).compareAndDelete(key, Expected.version(expected.toBytes())));
  }

  /**
   * Atomically deletes a row if it has the {@code expected} value.
   *
   * @see Keyspace#deleteValue
   */
  public CompletableFuture<Conditional<V>> deleteValue(K key, V expected) {
    return caller.write(
        "deleteValue", key, sender -> updates(sender).deleteValue(key, condition(expected)));
  }

  /**
   * Deletes the rows whose encoded keys start with the encoded {@code prefix}. The result is the
   * number of rows deleted. A failure may leave the range partly deleted.
   *
   * @see Keyspace#deletePrefix
   */
  public CompletableFuture<Long> deletePrefix(K prefix) {
    return deleteAll("deletePrefix", prefix, () -> range(prefix));
  }

  /**
   * Deletes the rows from {@code start}, inclusive, to {@code end}, exclusive. The result is the
   * number of rows deleted. A failure may leave the range partly deleted.
   *
   * @see Keyspace#deleteRange
   */
  public CompletableFuture<Long> deleteRange(K start, K end) {
    return deleteAll(
        "deleteRange",
        start,
        () -> {
          ManyRows.warnOfBounds(this, keys, start, end);
          return range(start, end);
        });
  }

  private CompletableFuture<Long> deleteAll(String verb, K first, Supplier<RowRange<K, V>> range) {
    return caller.read(
        verb,
        first,
        sender -> ManyRows.delete(sender, range.get().deletion(sender)),
        RangeDeletion::deleted);
  }

  /**
   * Atomically writes a value without a TTL. The result is the previous value, if any.
   *
   * @see Keyspace#getAndSet(Object, Object)
   */
  public CompletableFuture<Optional<V>> getAndSet(K key, V value) {
    return getAndSet(key, value, Duration.ZERO);
  }

  /**
   * Atomically writes a value with the given TTL. The result is the previous value, if any.
   *
   * @see Keyspace#getAndSet(Object, Object, Duration)
   */
  public CompletableFuture<Optional<V>> getAndSet(K key, V value, Duration ttl) {
    return caller.write("getAndSet", key, sender -> updates(sender).getAndSet(key, value, ttl));
  }

  /**
   * Atomically deletes a row. The result is its previous value, if any.
   *
   * @see Keyspace#getAndDelete
   */
  public CompletableFuture<Optional<V>> getAndDelete(K key) {
    return caller.write("getAndDelete", key, sender -> updates(sender).getAndDelete(key));
  }

  /**
   * Resets a row's TTL. The result is whether the row exists.
   *
   * @see Keyspace#touch
   */
  public CompletableFuture<Boolean> touch(K key, Duration ttl) {
    return caller.write(
        "touch",
        key,
        sender ->
            sender
                .keyspace()
                .touch(key(key), ttl)
                .thenApply(sender::answered)
                .thenApply(WriteResult.Touch::existed));
  }

  /**
   * Atomically reads a row and resets its TTL. The result is empty if the row does not exist.
   *
   * @see Keyspace#getAndTouch
   */
  public CompletableFuture<Optional<V>> getAndTouch(K key, Duration ttl) {
    return caller.write("getAndTouch", key, sender -> updates(sender).getAndTouch(key, ttl));
  }

  /**
   * Removes a row's TTL. The result is whether the row exists.
   *
   * @see Keyspace#persist
   */
  public CompletableFuture<Boolean> persist(K key) {
    return touch(key, Duration.ZERO);
  }

  /**
   * Like {@link Keyspace#update(Object, Function)}, but runs {@code change} on the callback
   * executor.
   */
  public CompletableFuture<Optional<V>> update(K key, Function<Optional<V>, Optional<V>> change) {
    return update(key, change, Duration.ZERO);
  }

  /** Like {@link #update(Object, Function)}, but a row that this call creates gets the TTL. */
  public CompletableFuture<Optional<V>> update(
      K key, Function<Optional<V>, Optional<V>> change, Duration ttl) {
    return caller.write("update", key, sender -> updates(sender).update(key, change, ttl));
  }

  /**
   * Like {@link Keyspace#getOrLoad}, but runs {@code loader} on the callback executor. If the
   * loader fails, the returned future fails and nothing is stored.
   */
  public CompletableFuture<V> getOrLoad(
      K key, Function<? super K, ? extends CompletionStage<V>> loader, Duration ttl) {
    return new CacheLoad<>(this, key, ttl).runAsync(loader);
  }

  /**
   * Atomically adds {@code delta} to a number stored as decimal text. The result is the new value.
   *
   * @see Keyspace#increment(Object, long)
   */
  public CompletableFuture<Long> increment(K key, long delta) {
    return increment(key, delta, Duration.ZERO);
  }

  /**
   * Like {@link #increment(Object, long)}, but a row that this call creates expires after {@code
   * ttl}.
   *
   * @see Keyspace#increment(Object, long, Duration)
   */
  public CompletableFuture<Long> increment(K key, long delta, Duration ttl) {
    return caller.write(
        "increment",
        key,
        sender ->
            sender
                .keyspace()
                .increment(key(key), delta, ttl)
                .thenApply(sender::answered)
                .thenApply(WriteResult.Increment::value));
  }

  /** Returns an empty batch of writes to be applied atomically. */
  public Batch<K, V> batch() {
    return new Batch<>(caller, keys, values, deadline);
  }

  /**
   * Returns a scan of all rows in ascending order of their encoded keys, or descending if {@link
   * #reversed}.
   */
  public Scan<K, V> scan() {
    return range().scan();
  }

  /** Returns a scan of the rows whose encoded keys start with the encoded {@code prefix}. */
  public Scan<K, V> scan(K prefix) {
    return range(prefix).scan();
  }

  /**
   * Returns a scan of the rows from {@code start}, inclusive, to {@code end}, exclusive.
   *
   * @see Keyspace#scan(Object, Object)
   */
  public Scan<K, V> scan(K start, K end) {
    return range(start, end).scan();
  }

  /** Returns the range of all keys, for resumable and keys-only scans. */
  public RowRange<K, V> range() {
    return range(ScanRange.all());
  }

  /** Returns the range of the keys that start with the encoded {@code prefix}. */
  public RowRange<K, V> range(K prefix) {
    return range(ScanRange.prefix(key(prefix)));
  }

  /** Returns the range from {@code start}, inclusive, to {@code end}, exclusive. */
  public RowRange<K, V> range(K start, K end) {
    return DecimalRange.of(keys, start, end)
        .map(numbers -> new RowRange<>(this, numbers.span().reverse(reverse), numbers))
        .orElseGet(() -> range(ScanRange.all().from(key(start)).to(key(end))));
  }

  private RowRange<K, V> range(ScanRange range) {
    return new RowRange<>(this, range.reverse(reverse), null);
  }

  /**
   * Returns a query for all rows of an index, which {@link IndexQuery#pageAsync} reads.
   *
   * @see Keyspace#index
   */
  public IndexQuery<K, V> index(String name) {
    return IndexQuery.of(this, Objects.requireNonNull(name, "the index name is null"), reverse);
  }

  Codec<K> keyCodec() {
    return keys;
  }

  Codec<V> valueCodec() {
    return values;
  }

  Entry<K, V> decodedRow(Row row) {
    K key = decodedKey(row.key());
    V value = decodedValue(key, row.value());
    return new Entry<>(key, value, new Version(row.version()), row.expiresAt());
  }

  private CompletionStage<Optional<Value>> row(Caller sender, K key) {
    return sender.keyspace().get(key(key)).thenApply(sender::answered);
  }

  /**
   * Returns a view that preserves concurrent writes of a key.
   *
   * @see Keyspace#siblings
   */
  public AsyncSiblings<K, V> siblings(Resolver<V> resolver) {
    return new AsyncSiblings<>(this, caller, resolver);
  }

  /**
   * Returns a view that maps each key to a CRDT set of values.
   *
   * @see Keyspace#sets
   */
  public AsyncSets<K, V> sets() {
    return new AsyncSets<>(this, caller);
  }

  /**
   * Returns a view that maps each key to a CRDT map of fields to values.
   *
   * @see Keyspace#maps
   */
  public <F> AsyncMaps<K, F, V> maps(Codec<F> fields) {
    return new AsyncMaps<>(this, caller, fields.forKeys());
  }

  /**
   * Returns a view that maps each key to a CRDT counter.
   *
   * @see Keyspace#counters
   */
  public AsyncCounters<K> counters() {
    return new AsyncCounters<>(this, caller);
  }

  /** Returns a watch of all keys. */
  public Watch<K, V> watch() {
    return Watch.fromNow(this, KeyRanges.ALL);
  }

  /** Returns a watch of one key. */
  public Watch<K, V> watch(K key) {
    return Watch.fromNow(this, KeyRanges.one(ByteString.copyFrom(key(key))));
  }

  /** Returns a watch of the keys that start with the encoded {@code prefix}. */
  public Watch<K, V> watchPrefix(K prefix) {
    return Watch.fromNow(this, KeyRanges.prefix(ByteString.copyFrom(key(prefix))));
  }

  private RowUpdates<K, V> updates(Caller sender) {
    return new RowUpdates<>(this, sender);
  }

  Caller caller() {
    return caller;
  }

  Duration deadline() {
    return deadline;
  }

  ApplicationKeys applicationKeys() {
    return new ApplicationKeys(keys::decode);
  }

  K decodedKey(byte[] bytes) {
    return decoded(keys, bytes, "a key");
  }

  K decodedKey(byte[] bytes, Supplier<String> what) {
    return decoded(keys, bytes, what);
  }

  V decodedValue(Object key, byte[] bytes) {
    return decoded(values, bytes, () -> "the value of " + KeyText.printed(key));
  }

  byte[] key(K key) {
    return keys.encode(Objects.requireNonNull(key, "the key is null"));
  }

  byte[] value(V value) {
    return values.encode(Objects.requireNonNull(value, "the value is null"));
  }

  /**
   * Returns the encodings that a set's element may have. New elements get the first, which is that
   * of {@link Codec#forKeys} unless that loses a part of the value, such as a time zone.
   */
  List<byte[]> element(V element) {
    byte[] exact = value(element);
    Codec<V> original = values.forKeys();
    byte[] bytes = original.equals(values) ? exact : original.encode(element);
    return Arrays.equals(bytes, exact) || ValueCondition.isSame(values, bytes, exact)
        ? List.of(bytes)
        : List.of(exact, bytes);
  }

  private ValueCondition<V> condition(V expected) {
    return new ValueCondition<>(values, value(expected));
  }

  Optional<V> value(K key, Optional<Value> row) {
    return row.map(found -> value(key, found.bytes()));
  }

  V value(K key, byte[] bytes) {
    return decodedValue(key, bytes);
  }

  <T> T decoded(Codec<T> codec, byte[] bytes, String what) {
    return decoded(codec, bytes, () -> what);
  }

  private <T> T decoded(Codec<T> codec, byte[] bytes, Supplier<String> what) {
    try {
      return Objects.requireNonNull(codec.decode(bytes), "the codec returned null");
    } catch (RuntimeException e) {
      throw new CodecException(
          "Cannot decode %s in keyspace %s (%d bytes): %s"
              .formatted(what.get(), name(), bytes.length, e.getMessage()),
          e);
    }
  }
}
