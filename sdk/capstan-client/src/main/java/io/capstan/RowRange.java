package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.KeyFilter;
import io.capstan.client.RangeDeletion;
import io.capstan.client.Row;
import io.capstan.client.ScanPosition;
import io.capstan.client.ScanRange;
import io.capstan.client.Scanner;
import io.capstan.limits.Limits;
import java.util.Comparator;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A range of rows, for scans that resume from a position or read only keys. It has the order and
 * the request options of the keyspace view that created it. Immutable.
 *
 * <pre>{@code
 * RowRange<String, Order> range = orders.range("2026-");
 * RowPage<Entry<String, Order>> page = (position == null ? range : range.from(position)).page(50);
 * position = page.next().orElse(null);
 * }</pre>
 *
 * <p>A position is not a snapshot: a resumed scan sees the rows as they are when it resumes, unless
 * the range is {@link #in} one.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public final class RowRange<K, V> {
  private static final Comparator<ByteString> KEY_ORDER =
      ByteString.unsignedLexicographicalComparator();

  private final AsyncKeyspace<K, V> rows;
  private final ScanRange range;
  private final @Nullable KeyFilter filter;
  private final @Nullable Snapshot snapshot;

  RowRange(AsyncKeyspace<K, V> rows, ScanRange range, @Nullable KeyFilter filter) {
    this(rows, range, filter, null);
  }

  private RowRange(
      AsyncKeyspace<K, V> rows,
      ScanRange range,
      @Nullable KeyFilter filter,
      @Nullable Snapshot snapshot) {
    this.snapshot = snapshot;
    this.rows = rows;
    this.range = range;
    this.filter = filter;
  }

  /**
   * Returns the part of this range that follows a page, which any process may have read.
   *
   * @param position the {@link RowPage#next} of a page of the same range, read in the same order
   * @throws RefusedException if the position is corrupt or belongs to a different range
   */
  public RowRange<K, V> from(String position) {
    try {
      ScanRange rest = range.from(ScanPosition.parse(position));
      if (!contains(rest)) {
        throw io.capstan.error.CapstanException.of(
            io.capstan.error.Failure.INVALID_ARGUMENT,
            "the position is outside the range; use the same bounds as the scan that returned it");
      }
      return new RowRange<>(rows, rest, filter, snapshot);
    } catch (io.capstan.error.CapstanException e) {
      throw Failures.withCallerStack(Failures.of(e, "scan of " + rows.name()));
    }
  }

  /** Returns this range as it is in a snapshot, from which all its pages are then read. */
  public RowRange<K, V> in(Snapshot snapshot) {
    return new RowRange<>(rows, range, filter, Objects.requireNonNull(snapshot));
  }

  /** Checks the bound that a position replaces. An empty end means that there is no upper bound. */
  private boolean contains(ScanRange rest) {
    return KEY_ORDER.compare(rest.start(), range.start()) >= 0
        && (range.end().isEmpty()
            || (!rest.end().isEmpty() && KEY_ORDER.compare(rest.end(), range.end()) <= 0));
  }

  /** Returns all rows of this range, like {@link Keyspace#scan()}. */
  public Stream<Entry<K, V>> entries() {
    return scan().stream();
  }

  /** Like {@link #entries}, but returns only the keys. Values are not sent to the client. */
  public Stream<K> keys() {
    return reader(range.keysOnly(true), this::key).stream();
  }

  /**
   * Returns the first {@code size} rows, or fewer at the end of the range. A large page takes
   * several requests, each with its own deadline. At level STRONG in a STRONG keyspace without
   * history, a page of any size is one snapshot.
   *
   * @throws IllegalArgumentException if {@code size} is less than 1
   * @throws UnavailableException if the rows cannot be read by the deadline; the call can be
   *     repeated
   * @throws CodecException if a key or value cannot be decoded
   */
  public RowPage<Entry<K, V>> page(int size) {
    return read(rows.caller().blocking(), range, size, rows::decodedRow).await();
  }

  /** Like {@link #page}, but does not block. */
  public CompletableFuture<RowPage<Entry<K, V>>> pageAsync(int size) {
    return read(rows.caller(), range, size, rows::decodedRow);
  }

  /** Like {@link #page}, but returns only the keys. Values are not sent to the client. */
  public RowPage<K> keyPage(int size) {
    return read(rows.caller().blocking(), range.keysOnly(true), size, this::key).await();
  }

  /** Like {@link #keyPage}, but does not block. */
  public CompletableFuture<RowPage<K>> keyPageAsync(int size) {
    return read(rows.caller(), range.keysOnly(true), size, this::key);
  }

  Scan<K, V> scan() {
    return new Scan<>(reader(range, rows::decodedRow));
  }

  AsyncKeyspace<K, V> keyspace() {
    return rows;
  }

  /** Returns the filter for reads. A deletion also removes the rows of recipes. */
  KeyFilter filter() {
    return filter == null ? rows.applicationKeys() : filter;
  }

  /**
   * Returns the range for a transaction's scan. A single page needs no validation, so pages are
   * large.
   */
  ScanRange inTransaction(int limit) {
    if (snapshot != null) {
      throw new IllegalArgumentException(
          "a transaction reads current rows; pass the range without in(snapshot)");
    }
    if (limit < 1) {
      throw new IllegalArgumentException("a scan's limit must be at least 1, not " + limit);
    }
    // A filter skips unrelated keys only between pages.
    return filter == null ? range.limit(limit).pageRows(Limits.SCAN_ROWS_MAX) : range.limit(limit);
  }

  RangeDeletion deletion(Caller sender) {
    return sender.keyspace().deleteRange(range.reverse(false), filter);
  }

  private <T> PageReader<T> reader(ScanRange wanted, Function<Row, T> decode) {
    return new PageReader<>(rows.caller(), "scan", scanner(rows.caller(), wanted), decode);
  }

  private K key(Row row) {
    return rows.decodedKey(row.key());
  }

  private <T> Call<RowPage<T>> read(
      Caller caller, ScanRange wanted, int size, Function<Row, T> decode) {
    ScanRange limited = wanted.pageRows(PageReader.rowsPerRequest(size)).limit(size);
    return PageReader.readAll(caller, "scan", sender -> scanner(sender, limited), decode);
  }

  private Scanner scanner(Caller sender, ScanRange wanted) {
    return snapshot == null
        ? sender.keyspace().scan(wanted, filter())
        : snapshot.raw().scanner(sender.keyspace(), wanted, filter());
  }
}
