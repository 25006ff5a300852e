package io.capstan;

import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A distributed map from keys to values, with blocking operations.
 *
 * <p>Every request completes by the client's deadline, or by the one set with {@link #within}, and
 * is retried until then whenever that is safe. Multi-row operations send several requests. A failed
 * request throws one of these subclasses of {@link CapstanException}:
 *
 * <ul>
 *   <li>{@link RefusedException}: the request had no effect, and retrying will not help.
 *   <li>{@link UnavailableException}: the request had no effect, and can be retried.
 *   <li>{@link OutcomeUnknownException}: the write may or may not have been applied.
 *   <li>{@link InterruptedRequestException}: the thread was interrupted, and the request continues.
 *   <li>{@link ClientClosedException}: the client was closed, and the request had no effect.
 * </ul>
 *
 * <p>Retries never apply a write twice. Repeating a call after an {@link OutcomeUnknownException}
 * is a new write, however; use {@link CapstanException#pendingWrite} to resolve the original
 * instead.
 *
 * <p>Keys and values must not be null. Expired rows are treated as absent.
 *
 * <p>Conditional and atomic operations, such as {@link #putIfAbsent}, {@link #replace}, {@link
 * #update} and {@link #increment}, require a STRONG keyspace. An EVENTUAL keyspace rejects them.
 *
 * <p>Immutable. Codecs, functions and listeners run on the calling thread.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public final class Keyspace<K, V> {
  private final AsyncKeyspace<K, V> async;

  Keyspace(AsyncKeyspace<K, V> async) {
    this.async = async;
  }

  /** Returns the view for one call, which this thread must then await. */
  private AsyncKeyspace<K, V> blocking() {
    return async.blocking();
  }

  /** Returns the name of this keyspace. */
  public String name() {
    return async.name();
  }

  /** Returns a non-blocking view of this keyspace. */
  public AsyncKeyspace<K, V> async() {
    return async;
  }

  /** Returns a view that reads at {@code level} instead of the keyspace's default level. */
  public Keyspace<K, V> at(Level level) {
    return new Keyspace<>(async.at(level));
  }

  /** Returns a view whose requests use {@code deadline} instead of the client's deadline. */
  public Keyspace<K, V> within(Duration deadline) {
    return new Keyspace<>(async.within(deadline));
  }

  /** Returns a view whose requests wait for {@code quorum} replicas. EVENTUAL keyspaces only. */
  public Keyspace<K, V> waitingFor(Quorum quorum) {
    return new Keyspace<>(async.waitingFor(quorum));
  }

  /** Returns a view whose requests belong to {@code session} instead of the default session. */
  public Keyspace<K, V> in(Session session) {
    return new Keyspace<>(async.in(session));
  }

  /**
   * Returns a view that passes the {@link Receipt} of each response to {@code consumer} before the
   * call completes.
   */
  public Keyspace<K, V> receipts(Consumer<Receipt> consumer) {
    return new Keyspace<>(async.receipts(consumer));
  }

  /** Returns a view that scans in the opposite order. Reversing twice restores ascending order. */
  public Keyspace<K, V> reversed() {
    return new Keyspace<>(async.reversed());
  }

  /**
   * Returns a view that preserves concurrent writes of a key. Requires a keyspace that keeps
   * siblings.
   *
   * @param resolver merges concurrent values into one
   */
  public Siblings<K, V> siblings(Resolver<V> resolver) {
    return new Siblings<>(async.siblings(resolver));
  }

  /**
   * Returns a view that maps each key to a CRDT set of values. Requires a keyspace that keeps
   * siblings.
   */
  public Sets<K, V> sets() {
    return new Sets<>(async.sets());
  }

  /**
   * Returns a view that maps each key to a CRDT map of fields to values. Requires a keyspace that
   * keeps siblings.
   */
  public <F> Maps<K, F, V> maps(Codec<F> fields) {
    return new Maps<>(async.maps(fields));
  }

  /**
   * Returns a view that maps each key to a CRDT counter. Requires a keyspace that keeps siblings.
   */
  public Counters<K> counters() {
    return new Counters<>(async.counters());
  }

  /**
   * Returns a view in which each row claims its key, a unique value, for an owner. Requires a
   * STRONG keyspace without history.
   */
  public Unique<K, V> unique() {
    return new Unique<>(this);
  }

  /** Returns a watch of all keys. A STRONG keyspace needs a change feed or history. */
  public Watch<K, V> watch() {
    return async.watch();
  }

  /** Returns a watch of one key. */
  public Watch<K, V> watch(K key) {
    return async.watch(key);
  }

  /** Returns a watch of the keys that start with the encoded {@code prefix}. */
  public Watch<K, V> watchPrefix(K prefix) {
    return async.watchPrefix(prefix);
  }

  /** Returns access to revisions, transactions and leases. Requires a keyspace with history. */
  public History<K, V> history() {
    return new History<>(async);
  }

  /**
   * Returns the named distributed lock. Requires a STRONG keyspace. Only if that has no history can
   * a transaction {@linkplain TransactionContext#require require} the lock.
   *
   * @param ttl how long a crashed or partitioned holder keeps the lock
   * @throws IllegalArgumentException if {@code name} is empty or contains a closing brace
   */
  public FencedLock lock(String name, Duration ttl) {
    return new FencedLock(async.caller(), name, ttl);
  }

  /**
   * Returns the named leader election, whose candidates publish values of this keyspace's type.
   * Requires a STRONG keyspace.
   *
   * @param ttl how long a crashed or partitioned leader remains the leader
   * @throws IllegalArgumentException if {@code name} is empty or contains a closing brace
   */
  public Election<V> election(String name, Duration ttl) {
    return new Election<>(async, name, ttl);
  }

  /**
   * Returns the named work queue, whose items are values of this keyspace's type. Requires a
   * keyspace with history.
   *
   * @throws IllegalArgumentException if {@code name} is empty or contains a closing brace
   */
  public WorkQueue<V> queue(String name) {
    return new WorkQueue<>(async, name);
  }

  /**
   * Returns the named rate limiter, which allows {@code permits} per {@code period}, possibly in
   * one burst. Requires a STRONG keyspace, whose scans and watches omit the limiter's row. The rate
   * may differ from that of earlier calls.
   *
   * @throws IllegalArgumentException if {@code name} is empty or contains a closing brace, {@code
   *     permits} is less than 1, or {@code period} is longer than a year
   */
  public RateLimiter rateLimiter(String name, int permits, Duration period) {
    return new RateLimiter(
        async, name, permits, period, () -> async.caller().keyspace().clusterClock());
  }

  /**
   * Returns the value of {@code key}, or empty if the row does not exist.
   *
   * <p>The read uses the keyspace's default consistency level unless {@link #at} selects another.
   * If that level cannot be met, the read fails instead of falling back to a weaker one.
   *
   * @throws UnavailableException if the read cannot be served at this view's consistency level by
   *     the deadline
   * @throws CodecException if the stored value cannot be decoded
   */
  public Optional<V> get(K key) {
    return Call.await(blocking().get(key));
  }

  /**
   * Returns the row with its version, for use with {@link #replace}, or empty if it does not exist.
   *
   * @throws UnavailableException if the read cannot be served at this view's consistency level by
   *     the deadline
   * @throws CodecException if the stored value cannot be decoded
   */
  public Optional<Entry<K, V>> entry(K key) {
    return Call.await(blocking().entry(key));
  }

  /**
   * Returns whether a row exists for {@code key}, with the same consistency as {@link #get}. The
   * value is transferred but not decoded.
   *
   * @throws UnavailableException if the read cannot be served at this view's consistency level by
   *     the deadline
   */
  public boolean exists(K key) {
    return Call.await(blocking().exists(key));
  }

  /**
   * Returns the values of the keys that exist, in the order of {@code keys}. At level STRONG, up to
   * 512 keys and 4 MiB of a STRONG keyspace without history are a consistent snapshot, unless an
   * upgrade from release 2 is unfinished. Other results are not.
   *
   * <p>Large collections are read in several requests, each with its own deadline. If any of them
   * fails, the call throws and returns no partial result.
   *
   * @throws UnavailableException if the read cannot be served at this view's consistency level by
   *     the deadline
   * @throws CodecException if a stored value cannot be decoded
   */
  public Map<K, V> getAll(Collection<K> keys) {
    return Call.await(blocking().getAll(keys));
  }

  /**
   * Returns the value of {@code key}, first loading and storing it if the row does not exist.
   *
   * <p>A client runs one loader per key at a time. Its other calls wait for that value. If the
   * loader fails or outlasts their deadline, one of them runs its own. A call that still has no
   * value after two to four deadlines does so too.
   *
   * <p>This is not atomic. Several clients may load at once, the last write wins, and a loaded
   * value may overwrite a concurrent put. Set a TTL and delete outdated rows to limit staleness.
   * The loaded value is returned even if the put fails with {@link UnavailableException} or {@link
   * OutcomeUnknownException}.
   *
   * @param ttl the time to live, or zero for no expiration
   * @throws NullPointerException if {@code loader} returns null
   * @throws RefusedException if the read or the put is rejected, for example because the loaded
   *     value is too large
   */
  public V getOrLoad(K key, Function<? super K, ? extends V> loader, Duration ttl) {
    return new CacheLoad<>(async, key, ttl).run(loader);
  }

  /**
   * Writes a value that does not expire. Equivalent to {@link #put(Object, Object, Duration)} with
   * a TTL of zero.
   *
   * @return the version of the write
   */
  public Version put(K key, V value) {
    return put(key, value, Duration.ZERO);
  }

  /**
   * Writes a value, replacing any existing value and its TTL.
   *
   * <p>In an EVENTUAL keyspace the write with the highest timestamp wins, so a successful put may
   * be superseded by an earlier one from a client whose clock is ahead. {@link Version#superseded}
   * reports this.
   *
   * @param ttl the time to live, or zero for no expiration
   * @return the version of the write
   * @throws RefusedException if the key or the value exceeds its size limit
   * @throws UnavailableException if the write was not applied and can be retried
   * @throws OutcomeUnknownException if the write may or may not have been applied
   */
  public Version put(K key, V value, Duration ttl) {
    return Call.await(blocking().put(key, value, ttl));
  }

  /** Like {@link #putAll(Map, Duration)}, but the rows do not expire. */
  public PutAllResult<K> putAll(Map<K, V> rows) {
    return putAll(rows, Duration.ZERO);
  }

  /**
   * Writes each row independently, so the rows may be in different shards and some may fail while
   * others succeed. If the cluster is unavailable, the remaining rows are reported as failed
   * without being sent.
   *
   * <p>The failure of a row does not throw. Check {@link PutAllResult#failed}, or call {@link
   * PutAllResult#orThrow}. To write rows atomically, use {@link #batch}. {@link
   * PutAllResult#superseded} lists the rows that an EVENTUAL keyspace discarded.
   *
   * @param ttl the time to live, or zero for no expiration
   * @return the version or the failure of each row
   */
  public PutAllResult<K> putAll(Map<K, V> rows, Duration ttl) {
    return Call.await(blocking().putAll(rows, ttl));
  }

  /** Like {@link #putIfAbsent(Object, Object, Duration)}, but the row does not expire. */
  public Conditional<V> putIfAbsent(K key, V value) {
    return putIfAbsent(key, value, Duration.ZERO);
  }

  /**
   * Atomically writes a value if the row does not exist.
   *
   * @param ttl the time to live, or zero for no expiration
   * @return the result; a failed condition is reported there and does not throw
   * @throws RefusedException if the keyspace is EVENTUAL
   * @throws OutcomeUnknownException if the write may or may not have been applied
   */
  public Conditional<V> putIfAbsent(K key, V value, Duration ttl) {
    return Call.await(blocking().putIfAbsent(key, value, ttl));
  }

  /** Like {@link #putIfPresent(Object, Object, Duration)}, but the row does not expire. */
  public Conditional<V> putIfPresent(K key, V value) {
    return putIfPresent(key, value, Duration.ZERO);
  }

  /**
   * Atomically writes a value if the row exists.
   *
   * @param ttl the time to live, or zero for no expiration
   * @return the result; a failed condition is reported there and does not throw
   * @throws RefusedException if the keyspace is EVENTUAL
   * @throws OutcomeUnknownException if the write may or may not have been applied
   */
  public Conditional<V> putIfPresent(K key, V value, Duration ttl) {
    return Call.await(blocking().putIfPresent(key, value, ttl));
  }

  /** Like {@link #replaceValue(Object, Object, Object, Duration)}, but the row does not expire. */
  public Conditional<V> replaceValue(K key, V expected, V value) {
    return replaceValue(key, expected, value, Duration.ZERO);
  }

  /**
   * Atomically writes a value if the row has the {@code expected} value. Values are compared with
   * {@link Codec#isSameValue}.
   *
   * @param ttl the time to live, or zero for no expiration
   * @return the result; a failed condition is reported there and does not throw
   * @throws RefusedException if the keyspace is EVENTUAL
   * @throws OutcomeUnknownException if the write may or may not have been applied
   */
  public Conditional<V> replaceValue(K key, V expected, V value, Duration ttl) {
    return Call.await(blocking().replaceValue(key, expected, value, ttl));
  }

  /** Like {@link #replace(Object, Version, Object, Duration)}, but the row does not expire. */
  public Conditional<V> replace(K key, Version expected, V value) {
    return replace(key, expected, value, Duration.ZERO);
  }

  /**
   * Atomically writes a value if the row has the {@code expected} version, as returned by {@link
   * #entry} or by an earlier write. Unlike {@link #replaceValue}, this detects a value that was
   * changed and then changed back.
   *
   * @param ttl the time to live, or zero for no expiration
   * @return the result; a failed condition is reported there and does not throw
   * @throws RefusedException if the keyspace is EVENTUAL
   * @throws OutcomeUnknownException if the write may or may not have been applied
   */
  public Conditional<V> replace(K key, Version expected, V value, Duration ttl) {
    return Call.await(blocking().replace(key, expected, value, ttl));
  }

  /**
   * Atomically replaces the value with the result of {@code change}, or deletes the row if the
   * result is empty. The row keeps its expiry or lease, and a new row does not expire. Until an
   * upgrade from release 3 or earlier is finished, each update can delay the expiry by its own
   * latency, and detaches a lease.
   *
   * <p>The concurrent updates of a key by one client share one write, unless the keyspace has a
   * change feed or history. A function may therefore receive a value that is not stored yet. If
   * that value is never stored, the function's result or exception is discarded.
   *
   * @param change computes the new value from the current one. It runs on the calling thread, and
   *     may run several times, so it should have no side effects.
   * @return the new value, or empty if there is none
   * @throws UnavailableException if conflicts persist until the deadline or the cluster is
   *     unavailable; the row was not changed
   * @throws RefusedException if the keyspace is EVENTUAL
   * @throws OutcomeUnknownException if the write may or may not have been applied
   */
  public Optional<V> update(K key, Function<Optional<V>, Optional<V>> change) {
    return update(key, change, Duration.ZERO);
  }

  /**
   * Like {@link #update(Object, Function)}, but for a row that expires.
   *
   * @param ttl the time to live if this call creates the row, or zero for no expiration
   */
  public Optional<V> update(K key, Function<Optional<V>, Optional<V>> change, Duration ttl) {
    return Call.await(blocking().update(key, change, ttl));
  }

  /** Like {@link #getAndSet(Object, Object, Duration)}, but the row does not expire. */
  public Optional<V> getAndSet(K key, V value) {
    return getAndSet(key, value, Duration.ZERO);
  }

  /**
   * Atomically writes a value and returns the previous one, if any.
   *
   * @param ttl the time to live, or zero for no expiration
   * @throws RefusedException if the keyspace is EVENTUAL
   * @throws OutcomeUnknownException if the write may or may not have been applied
   */
  public Optional<V> getAndSet(K key, V value, Duration ttl) {
    return Call.await(blocking().getAndSet(key, value, ttl));
  }

  /**
   * Deletes a row. Deleting a row that does not exist is not an error.
   *
   * @return whether the row existed
   * @throws OutcomeUnknownException if the row may or may not have been deleted
   */
  public boolean delete(K key) {
    return Call.await(blocking().delete(key));
  }

  /**
   * Like {@link #delete(Object)}, but also reports whether an EVENTUAL keyspace {@linkplain
   * WriteOutcome#superseded discarded} the delete because the row has a later write.
   *
   * @throws OutcomeUnknownException if the row may or may not have been deleted
   */
  public WriteOutcome deleteWithOutcome(K key) {
    return Call.await(blocking().deleteWithOutcome(key));
  }

  /**
   * Atomically deletes a row if it has the {@code expected} version.
   *
   * @return the result; a failed condition is reported there and does not throw
   * @throws RefusedException if the keyspace is EVENTUAL
   * @throws OutcomeUnknownException if the row may or may not have been deleted
   */
  public Conditional<V> delete(K key, Version expected) {
    return Call.await(blocking().delete(key, expected));
  }

  /**
   * Atomically deletes a row if it has the {@code expected} value. Values are compared with {@link
   * Codec#isSameValue}.
   *
   * @return the result; a failed condition is reported there and does not throw
   * @throws RefusedException if the keyspace is EVENTUAL
   * @throws OutcomeUnknownException if the row may or may not have been deleted
   */
  public Conditional<V> deleteValue(K key, V expected) {
    return Call.await(blocking().deleteValue(key, expected));
  }

  /**
   * Atomically deletes a row and returns its previous value, if any.
   *
   * @throws RefusedException if the keyspace is EVENTUAL
   * @throws OutcomeUnknownException if the row may or may not have been deleted
   */
  public Optional<V> getAndDelete(K key) {
    return Call.await(blocking().getAndDelete(key));
  }

  /**
   * Deletes the rows whose encoded keys start with the encoded {@code prefix}.
   *
   * <p>This is not atomic: rows are deleted up to 1,000 at a time, so a failure may leave the range
   * partly deleted. An EVENTUAL keyspace deletes, one by one, the rows visible at this view's
   * consistency level; use {@link #at} to change the level. A row with a later write survives and
   * is reported to the {@link RequestListener} as superseded.
   *
   * @param prefix a non-empty prefix; to delete all rows, drop the keyspace, which is faster
   * @return the number of rows deleted
   */
  public long deletePrefix(K prefix) {
    return Call.await(blocking().deletePrefix(prefix));
  }

  /**
   * Deletes the rows from {@code start}, inclusive, to {@code end}, exclusive, with the same
   * guarantees as {@link #deletePrefix}. The bounds are those of {@link #scan(Object, Object)}, so
   * an empty {@code end} deletes to the end of the keyspace, and a {@code start} after {@code end}
   * deletes nothing, even in a reversed view. Each logs a warning once.
   *
   * @return the number of rows deleted
   */
  public long deleteRange(K start, K end) {
    return Call.await(blocking().deleteRange(start, end));
  }

  /**
   * Resets a row's TTL. The row gets a new version.
   *
   * @param ttl the time to live from now, or zero for no expiration
   * @return whether the row exists
   * @throws RefusedException if the keyspace is EVENTUAL
   * @throws OutcomeUnknownException if the write may or may not have been applied
   */
  public boolean touch(K key, Duration ttl) {
    return Call.await(blocking().touch(key, ttl));
  }

  /**
   * Atomically reads a row and resets its TTL, for a sliding expiry. The read is linearizable at
   * any level, and an absent row stays absent. The value is written again, with a new version.
   *
   * @param ttl the time to live from now, or zero for no expiration
   * @return the value, or empty if the row does not exist
   * @throws RefusedException if the keyspace is EVENTUAL
   * @throws OutcomeUnknownException if the TTL may or may not have been reset
   */
  public Optional<V> getAndTouch(K key, Duration ttl) {
    return Call.await(blocking().getAndTouch(key, ttl));
  }

  /**
   * Removes a row's TTL. The row gets a new version.
   *
   * @return whether the row exists
   * @throws RefusedException if the keyspace is EVENTUAL
   * @throws OutcomeUnknownException if the write may or may not have been applied
   */
  public boolean persist(K key) {
    return touch(key, Duration.ZERO);
  }

  /**
   * Atomically adds {@code delta} to a number stored as decimal text. A missing row counts as 0.
   *
   * @return the new value
   * @throws RefusedException if the row is not a number or the sum overflows
   * @throws OutcomeUnknownException if the increment may or may not have been applied. Calling this
   *     method again could count it twice; settle the {@link PendingWrite} instead.
   */
  public long increment(K key, long delta) {
    return increment(key, delta, Duration.ZERO);
  }

  /**
   * Like {@link #increment(Object, long)}, but for a counter that expires.
   *
   * @param ttl the time to live if this call creates the row; an existing row keeps its TTL
   * @return the new value
   */
  public long increment(K key, long delta, Duration ttl) {
    return Call.await(blocking().increment(key, delta, ttl));
  }

  /** Returns an empty batch of writes to be applied atomically. */
  public Batch<K, V> batch() {
    return async.batch();
  }

  /**
   * Returns all rows in the order of their encoded keys. Pages are fetched lazily, and may reflect
   * different instants. {@link Snapshot#scan(Keyspace)} reads all at one.
   *
   * <p>Requests are sent, and their exceptions thrown, while the stream is consumed. Each page has
   * its own deadline. The stream does not need to be closed.
   */
  public Stream<Entry<K, V>> scan() {
    return async.scan().stream();
  }

  /**
   * Like {@link #scan()}, but returns only the rows whose encoded keys start with the encoded
   * {@code prefix}.
   */
  public Stream<Entry<K, V>> scan(K prefix) {
    return async.scan(prefix).stream();
  }

  /**
   * Like {@link #scan()}, but returns only the rows from {@code start}, inclusive, to {@code end},
   * exclusive.
   *
   * <p>Bounds are compared as encoded bytes, and an empty bound is open. A range whose end precedes
   * its start is empty. Integer keys in decimal text are compared as numbers instead; {@link
   * Codec#number} states their order and cost.
   */
  public Stream<Entry<K, V>> scan(K start, K end) {
    return async.scan(start, end).stream();
  }

  /** Returns the range of all keys, for resumable and keys-only scans. */
  public RowRange<K, V> range() {
    return async.range();
  }

  /** Returns the range of the keys that start with the encoded {@code prefix}. */
  public RowRange<K, V> range(K prefix) {
    return async.range(prefix);
  }

  /** Returns the range with the bounds of {@link #scan(Object, Object)}. */
  public RowRange<K, V> range(K start, K end) {
    return async.range(start, end);
  }

  /**
   * Returns a query for all rows of an {@linkplain KeyspaceSpec#index index}, in this view's order.
   * Its methods add conditions, and read the rows.
   */
  public IndexQuery<K, V> index(String name) {
    return async.index(name);
  }
}
