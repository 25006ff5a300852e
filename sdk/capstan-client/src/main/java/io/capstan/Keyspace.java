package io.capstan;

import io.capstan.runtime.Clocks;
import java.time.Duration;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * One keyspace: a map from keys to values that a cluster holds.
 *
 * <p>Every request ends by the client's deadline, or by that of {@link #within}; until then it is
 * retried wherever that is safe. Calls about many rows make several requests. What was not served
 * is thrown as one of the classes of {@link CapstanException}, which say whether a write may have
 * happened.
 *
 * <p>Conditional and atomic verbs ({@link #putIfAbsent}, {@link #replace}, {@link #update}, {@link
 * #increment} and their like) are for STRONG keyspaces; an EVENTUAL one refuses them.
 *
 * <p>Thread safety: immutable. Where callbacks of {@link #async} run on the client's own threads, a
 * blocking call there is refused.
 */
public final class Keyspace<K, V> {
  private final AsyncKeyspace<K, V> async;

  Keyspace(AsyncKeyspace<K, V> async) {
    this.async = async;
  }

  /** Asked for before each request: where it may not wait, none is sent. */
  private AsyncKeyspace<K, V> blocking() {
    Call.checkMayBlock();
    return async;
  }

  public String name() {
    return async.name();
  }

  /** The same keyspace without blocking. */
  public AsyncKeyspace<K, V> async() {
    return async;
  }

  /** Reads of this level instead of the keyspace's own. */
  public Keyspace<K, V> at(Level level) {
    return new Keyspace<>(async.at(level));
  }

  /** Requests of this deadline instead of the client's. */
  public Keyspace<K, V> within(Duration deadline) {
    return new Keyspace<>(async.within(deadline));
  }

  /** Requests that wait for so many replicas; for EVENTUAL keyspaces. */
  public Keyspace<K, V> waitingFor(Quorum quorum) {
    return new Keyspace<>(async.waitingFor(quorum));
  }

  /** Requests of this session instead of the client's own. */
  public Keyspace<K, V> in(Session session) {
    return new Keyspace<>(async.in(session));
  }

  /** Requests whose answers say what was guaranteed; the consumer must be quick. */
  public Keyspace<K, V> receipts(Consumer<Receipt> consumer) {
    return new Keyspace<>(async.receipts(consumer));
  }

  /** Scans that begin with the last key; of a keyspace that is reversed, with the first again. */
  public Keyspace<K, V> reversed() {
    return new Keyspace<>(async.reversed());
  }

  /**
   * The same keyspace by the values that its writers did not know of each other; for one that keeps
   * siblings.
   *
   * @param resolver makes one value of several
   */
  public Siblings<K, V> siblings(Resolver<V> resolver) {
    return async.siblings(resolver);
  }

  /** Sets of these values, for a keyspace that keeps siblings. */
  public Sets<K, V> sets() {
    return async.sets();
  }

  /** Maps with these values, for a keyspace that keeps siblings. */
  public <F> Maps<K, F, V> maps(Codec<F> fields) {
    return async.maps(fields);
  }

  /** The changes of all keys, in a keyspace with history or an EVENTUAL one. */
  public Watch<K, V> watch() {
    return async.watch();
  }

  /** The changes of one key. */
  public Watch<K, V> watch(K key) {
    return async.watch(key);
  }

  /** The changes of the keys that begin with this one's bytes. */
  public Watch<K, V> watchPrefix(K prefix) {
    return async.watchPrefix(prefix);
  }

  /** Revisions, transactions and leases, for a keyspace with history. */
  public History<K, V> history() {
    return new History<>(async);
  }

  /**
   * A lock, in a keyspace with history.
   *
   * @param ttl how long a holder that has stopped, or is cut off, keeps it
   */
  public FencedLock lock(String name, Duration ttl) {
    return new FencedLock(async.caller(), name, ttl);
  }

  /**
   * An election whose candidates have these values, in a keyspace with history.
   *
   * @param ttl how long a leader that has stopped, or is cut off, stays in office
   */
  public Election<V> election(String name, Duration ttl) {
    return new Election<>(async, name, ttl);
  }

  /** A queue of these values, in a keyspace with history. */
  public WorkQueue<V> queue(String name) {
    return new WorkQueue<>(async, name);
  }

  /**
   * A limit of so many permits in a period, all of which may be taken at once; STRONG keyspaces.
   */
  public RateLimiter rateLimiter(String name, int permits, Duration period) {
    return new RateLimiter(async, name, permits, period, Clocks.system());
  }

  public Optional<V> get(K key) {
    return Call.await(blocking().get(key));
  }

  /** The value with its version, for {@link #replace}. */
  public Optional<Entry<K, V>> entry(K key) {
    return Call.await(blocking().entry(key));
  }

  public boolean exists(K key) {
    return Call.await(blocking().exists(key));
  }

  /** The rows that there are, in the order of the keys given; not a consistent snapshot. */
  public Map<K, V> getAll(Collection<K> keys) {
    return Call.await(blocking().getAll(keys));
  }

  /**
   * Reads through a cache: when there is no row, loads the value and puts it.
   *
   * <p>Several callers may load at once, and the last of them to write wins; a loaded value may
   * replace one that was put meanwhile. So set a TTL, and delete what is outdated. When the value
   * cannot be put, it is returned all the same.
   *
   * @param ttl how long the row lives; zero: for ever
   */
  public V getOrLoad(K key, Function<? super K, ? extends V> loader, Duration ttl) {
    Optional<V> cached = get(key);
    if (cached.isPresent()) {
      return cached.get();
    }
    V loaded = Objects.requireNonNull(loader.apply(key), "the loader returned null");
    try {
      put(key, loaded, ttl);
    } catch (UnavailableException | OutcomeUnknownException notCached) {
      // The next caller loads it again.
    }
    return loaded;
  }

  /** Writes unconditionally. */
  public Version put(K key, V value) {
    return put(key, value, Duration.ZERO);
  }

  /**
   * Writes unconditionally.
   *
   * @param ttl how long the row lives; zero: for ever
   */
  public Version put(K key, V value, Duration ttl) {
    return Call.await(blocking().put(key, value, ttl));
  }

  /** Puts each row by itself; they may be of any shards. */
  public PutAllResult<K> putAll(Map<K, V> rows) {
    return putAll(rows, Duration.ZERO);
  }

  /**
   * Puts each row by itself; they may be of any shards. While the cluster cannot be reached, the
   * rest is not tried.
   *
   * @param ttl how long the rows live; zero: for ever
   */
  public PutAllResult<K> putAll(Map<K, V> rows, Duration ttl) {
    return Call.await(blocking().putAll(rows, ttl));
  }

  /** Writes only when there is no row. */
  public Conditional<V> putIfAbsent(K key, V value) {
    return putIfAbsent(key, value, Duration.ZERO);
  }

  /**
   * Writes only when there is no row.
   *
   * @param ttl how long the row that was written lives; zero: for ever
   */
  public Conditional<V> putIfAbsent(K key, V value, Duration ttl) {
    return Call.await(blocking().putIfAbsent(key, value, ttl));
  }

  /** Writes only when there is a row. */
  public Conditional<V> putIfPresent(K key, V value) {
    return putIfPresent(key, value, Duration.ZERO);
  }

  /**
   * Writes only when there is a row.
   *
   * @param ttl how long the row that was written lives; zero: for ever
   */
  public Conditional<V> putIfPresent(K key, V value, Duration ttl) {
    return Call.await(blocking().putIfPresent(key, value, ttl));
  }

  /** Writes only when the row has this value; the codec's bytes are compared. */
  public Conditional<V> replaceValue(K key, V expected, V value) {
    return replaceValue(key, expected, value, Duration.ZERO);
  }

  /**
   * Writes only when the row has this value; the codec's bytes are compared.
   *
   * @param ttl how long the row that was written lives; zero: for ever
   */
  public Conditional<V> replaceValue(K key, V expected, V value, Duration ttl) {
    return Call.await(blocking().replaceValue(key, expected, value, ttl));
  }

  /** Writes only when the row is in this version. */
  public Conditional<V> replace(K key, Version expected, V value) {
    return replace(key, expected, value, Duration.ZERO);
  }

  /**
   * Writes only when the row is in this version.
   *
   * @param ttl how long the row that was written lives; zero: for ever
   */
  public Conditional<V> replace(K key, Version expected, V value, Duration ttl) {
    return Call.await(blocking().replace(key, expected, value, ttl));
  }

  /**
   * Atomically replaces the value with the function's result, or deletes the row when that is
   * empty. The row keeps its TTL.
   *
   * @param change runs on the calling thread; again when another writer came first
   * @return the new value
   */
  public Optional<V> update(K key, Function<Optional<V>, Optional<V>> change) {
    WaitingThread here = new WaitingThread();
    return here.await(blocking().updateCall(key, change, here));
  }

  /** Writes, and returns the value that was there. */
  public Optional<V> getAndSet(K key, V value) {
    return getAndSet(key, value, Duration.ZERO);
  }

  /**
   * Writes, and returns the value that was there.
   *
   * @param ttl how long the row lives; zero: for ever
   */
  public Optional<V> getAndSet(K key, V value, Duration ttl) {
    return Call.await(blocking().getAndSet(key, value, ttl));
  }

  /** Whether there was a row. */
  public boolean delete(K key) {
    return Call.await(blocking().delete(key));
  }

  /** Deletes only when the row is in this version. */
  public Conditional<V> delete(K key, Version expected) {
    return Call.await(blocking().delete(key, expected));
  }

  /** Deletes only when the row has this value; the codec's bytes are compared. */
  public Conditional<V> deleteValue(K key, V expected) {
    return Call.await(blocking().deleteValue(key, expected));
  }

  /** Deletes, and returns the value that was there. */
  public Optional<V> getAndDelete(K key) {
    return Call.await(blocking().getAndDelete(key));
  }

  /**
   * Deletes the rows whose keys begin with this one's bytes, up to a thousand at once: when it
   * fails, some may be gone. An EVENTUAL keyspace deletes row by row what a read of this keyspace's
   * level sees; {@link #at} names another.
   *
   * @param prefix not empty: dropping the keyspace is quicker
   * @return how many there were
   */
  public long deletePrefix(K prefix) {
    return Call.await(blocking().deletePrefix(prefix));
  }

  /**
   * Deletes the rows of a range in the same way.
   *
   * @param start first key to be deleted
   * @param end first key that stays
   * @return how many there were
   */
  public long deleteRange(K start, K end) {
    return Call.await(blocking().deleteRange(start, end));
  }

  /**
   * Resets a row's TTL. The row gets a new version.
   *
   * @param ttl how long it lives from now on; zero: for ever
   * @return whether there is a row
   */
  public boolean touch(K key, Duration ttl) {
    return Call.await(blocking().touch(key, ttl));
  }

  /**
   * Lets a row live for ever. The row gets a new version.
   *
   * @return whether there is a row
   */
  public boolean persist(K key) {
    return touch(key, Duration.ZERO);
  }

  /**
   * Adds to a number that is kept as decimal text, 0 when there is no row.
   *
   * @return the sum
   */
  public long increment(K key, long delta) {
    return increment(key, delta, Duration.ZERO);
  }

  /**
   * The same for a counter that expires.
   *
   * @param ttl of a number that was not there, from this increment on; others keep theirs
   */
  public long increment(K key, long delta, Duration ttl) {
    return Call.await(blocking().increment(key, delta, ttl));
  }

  /** Several writes that happen together, or not at all. */
  public Batch<K, V> batch() {
    return async.batch();
  }

  /** All rows, in the order of their keys' bytes; they are fetched as the stream gets to them. */
  public Stream<Entry<K, V>> scan() {
    return stream(async.scan());
  }

  /** The rows whose keys begin with this one's bytes. */
  public Stream<Entry<K, V>> scan(K prefix) {
    return stream(async.scan(prefix));
  }

  /**
   * The rows of a range.
   *
   * @param start first key wanted
   * @param end first key no longer wanted
   */
  public Stream<Entry<K, V>> scan(K start, K end) {
    return stream(async.scan(start, end));
  }

  private static <K, V> Stream<Entry<K, V>> stream(Scan<K, V> scan) {
    Iterator<Entry<K, V>> rows = new Rows<>(scan);
    int order = Spliterator.ORDERED | Spliterator.NONNULL;
    return StreamSupport.stream(Spliterators.spliteratorUnknownSize(rows, order), false);
  }

  private static final class Rows<K, V> implements Iterator<Entry<K, V>> {
    private final Scan<K, V> scan;
    private Iterator<Entry<K, V>> page = List.<Entry<K, V>>of().iterator();
    private boolean last;

    Rows(Scan<K, V> scan) {
      this.scan = scan;
    }

    @Override
    public boolean hasNext() {
      if (!page.hasNext() && !last) {
        page = Call.await(scan.next()).iterator();
        last = !page.hasNext();
      }
      return page.hasNext();
    }

    @Override
    public Entry<K, V> next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      return page.next();
    }
  }
}
