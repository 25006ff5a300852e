package io.capstan.client;

import io.capstan.client.retry.UnknownWrite;
import io.capstan.v1.IndexQuery;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;

/**
 * The blocking counterpart of {@link AsyncKeyspace}.
 *
 * <p>Every operation returns by the deadline, or throws the {@link
 * io.capstan.error.CapstanException} with which its stage would fail. Do not call these methods
 * from a callback of an asynchronous stage.
 *
 * <p>Immutable. An interrupt ends the wait but does not cancel the request: the thread's interrupt
 * status remains set, and a write fails with OUTCOME_UNKNOWN.
 */
public final class Keyspace {
  private final AsyncKeyspace async;

  Keyspace(AsyncKeyspace async) {
    this.async = async;
  }

  public String name() {
    return async.name();
  }

  /** Returns a non-blocking view of this keyspace. */
  public AsyncKeyspace async() {
    return async;
  }

  public Keyspace with(RequestOptions options) {
    return new Keyspace(async.with(options));
  }

  /** Returns a view whose requests belong to {@code session} instead of the default session. */
  public Keyspace in(Session session) {
    return new Keyspace(async.in(session));
  }

  public Answer<Optional<Value>> get(byte[] key) {
    return Waiting.onRead(() -> async.get(key));
  }

  /** Returns whether the row exists. The value is still transferred. */
  public Answer<Boolean> exists(byte[] key) {
    return Waiting.onRead(() -> async.exists(key));
  }

  /** Writes a value. The result has the new version and whether a later write superseded it. */
  public Answer<WriteResult.Put> put(byte[] key, byte[] value) {
    return Waiting.onWrite(() -> async.put(key, value));
  }

  /**
   * Writes a value. The result has the new version and whether a later write superseded it.
   *
   * @param ttl the time to live, or zero for no expiration
   */
  public Answer<WriteResult.Put> put(byte[] key, byte[] value, Duration ttl) {
    return Waiting.onWrite(() -> async.put(key, value, ttl));
  }

  /** Blocks for {@link AsyncKeyspace#putKeepingExpiry}. */
  public Answer<WriteResult.Put> putKeepingExpiry(byte[] key, byte[] value, Duration ttl) {
    return Waiting.onWrite(() -> async.putKeepingExpiry(key, value, ttl));
  }

  /** Blocks for {@link AsyncKeyspace#compareAndSetKeepingExpiry}. */
  public Answer<CasOutcome> compareAndSetKeepingExpiry(
      byte[] key, Expected expected, byte[] value, Duration ttl) {
    return Waiting.onWrite(() -> async.compareAndSetKeepingExpiry(key, expected, value, ttl));
  }

  /** Deletes a row. The result says whether it existed and whether the delete was superseded. */
  public Answer<WriteResult.Delete> delete(byte[] key) {
    return Waiting.onWrite(() -> async.delete(key));
  }

  /** Writes a value only if the row does not exist. */
  public Answer<CasOutcome> putIfAbsent(byte[] key, byte[] value) {
    return Waiting.onWrite(() -> async.putIfAbsent(key, value));
  }

  /**
   * Writes a value only if the row does not exist.
   *
   * @param ttl the time to live, or zero for no expiration
   */
  public Answer<CasOutcome> putIfAbsent(byte[] key, byte[] value, Duration ttl) {
    return Waiting.onWrite(() -> async.putIfAbsent(key, value, ttl));
  }

  public Answer<CasOutcome> compareAndSet(byte[] key, Expected expected, byte[] value) {
    return Waiting.onWrite(() -> async.compareAndSet(key, expected, value));
  }

  /**
   * Writes a value only if the row matches {@code expected}.
   *
   * @param ttl the time to live, or zero for no expiration
   */
  public Answer<CasOutcome> compareAndSet(
      byte[] key, Expected expected, byte[] value, Duration ttl) {
    return Waiting.onWrite(() -> async.compareAndSet(key, expected, value, ttl));
  }

  public Answer<CasOutcome> compareAndDelete(byte[] key, Expected expected) {
    return Waiting.onWrite(() -> async.compareAndDelete(key, expected));
  }

  public Answer<WriteResult.Increment> increment(byte[] key, long delta) {
    return Waiting.onWrite(() -> async.increment(key, delta));
  }

  /**
   * Atomically adds {@code delta} to a number stored as decimal text and returns the sum.
   *
   * @param ttl the time to live if this call creates the row, or zero for no expiration
   */
  public Answer<WriteResult.Increment> increment(byte[] key, long delta, Duration ttl) {
    return Waiting.onWrite(() -> async.increment(key, delta, ttl));
  }

  /**
   * Resets a row's TTL without changing its value. The result says whether the row existed.
   *
   * @param ttl the time to live from now, or zero for no expiration
   */
  public Answer<WriteResult.Touch> touch(byte[] key, Duration ttl) {
    return Waiting.onWrite(() -> async.touch(key, ttl));
  }

  /**
   * Atomically writes a value and returns the previous one. Fails with OLD_VALUE_TOO_LARGE, writing
   * nothing, if the previous value exceeds {@link io.capstan.limits.Limits#OLD_VALUE_BYTES_MAX}
   * bytes.
   *
   * @param ttl the time to live, or zero for no expiration
   */
  public Answer<WriteResult.GetAndSet> getAndSet(byte[] key, byte[] value, Duration ttl) {
    return Waiting.onWrite(() -> async.getAndSet(key, value, ttl));
  }

  /** Atomically deletes a row and returns its value, with the size limit of {@link #getAndSet}. */
  public Answer<WriteResult.GetAndSet> getAndDelete(byte[] key) {
    return Waiting.onWrite(() -> async.getAndDelete(key));
  }

  /** Reads several keys and returns the rows in the order of {@code keys}. */
  public Answer<List<Optional<Value>>> batchGet(List<byte[]> keys) {
    return Waiting.onRead(() -> async.batchGet(keys));
  }

  public Answer<BatchOutcome> batchWrite(List<WriteOp> writes) {
    return Waiting.onWrite(() -> async.batchWrite(writes));
  }

  public Answer<WriteResult> retry(UnknownWrite write) {
    return Waiting.onWrite(() -> async.retry(write));
  }

  /**
   * Deletes a range across all shards, up to 1,000 rows at a time. A failure may leave the range
   * partly deleted.
   *
   * @param range a range with a prefix, start or end, and without a limit
   * @return the number of rows deleted
   */
  public long deleteRange(ScanRange range) {
    RangeDeletion deletion = async.deleteRange(range);
    while (!Waiting.onWrite(deletion::nextStep).isDone()) {}
    return deletion.deleted();
  }

  /** Returns an iterator over the rows of a range, in its order. Pages are fetched lazily. */
  public Iterator<Row> scan(ScanRange range) {
    return new Rows(async.scan(range));
  }

  /** Returns an iterator over all rows that an index finds. See {@link AsyncKeyspace#query}. */
  public Iterator<Row> query(IndexQuery query) {
    return new Rows(async.query(query, 0, null));
  }

  static final class Rows implements Iterator<Row> {
    private final Scanner scanner;
    private Iterator<Row> page = List.<Row>of().iterator();
    private boolean last;

    Rows(Scanner scanner) {
      this.scanner = scanner;
    }

    @Override
    public boolean hasNext() {
      while (!page.hasNext() && !last) {
        ScanPage next = Waiting.onRead(() -> scanner.nextPage());
        page = next.rows().iterator();
        last = next.last();
      }
      return page.hasNext();
    }

    @Override
    public Row next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      return page.next();
    }
  }
}
