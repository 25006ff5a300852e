package io.capstan;

import io.capstan.client.Row;
import io.capstan.client.ScanPosition;
import io.capstan.client.Scanner;
import io.capstan.v1.IndexValue;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A query of a secondary index. It returns the matching rows in the order of the index's fields,
 * and then of their keys, with the level, session and other request options of the keyspace view
 * that created it. Immutable: each condition returns a copy.
 *
 * <pre>{@code
 * // The index has the fields /status and /placed.
 * orders.index("by-status").equal(Status.OPEN).between(monday, friday).reversed().page(20);
 * }</pre>
 *
 * <p>A query gives the values of the index's first fields with {@link #equal}, and then optionally
 * a range or a prefix of the next field. Any other sequence of conditions throws {@link
 * IllegalStateException}. Values are {@linkplain Codec#fieldValue converted} as the value codec
 * writes them. One that is not written as text, a finite number or a boolean throws {@link
 * IllegalArgumentException}. The number 42 does not match the text "42".
 *
 * <p>A read throws {@link RefusedException} with {@link Failure#INDEX_UNKNOWN} if there is no such
 * index, and with {@link Failure#INDEX_BUILDING} until it is complete. In the body of a
 * transaction, which could not check the result, a read throws {@link IllegalStateException}.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public final class IndexQuery<K, V> {
  private static final String VERB = "query";

  private final AsyncKeyspace<K, V> rows;
  private final io.capstan.v1.IndexQuery query;
  private final @Nullable ScanPosition position;
  private final @Nullable Snapshot snapshot;

  private IndexQuery(
      AsyncKeyspace<K, V> rows,
      io.capstan.v1.IndexQuery query,
      @Nullable ScanPosition position,
      @Nullable Snapshot snapshot) {
    this.rows = rows;
    this.query = query;
    this.position = position;
    this.snapshot = snapshot;
  }

  static <K, V> IndexQuery<K, V> of(AsyncKeyspace<K, V> rows, String index, boolean reverse) {
    var all = io.capstan.v1.IndexQuery.newBuilder().setIndex(index).setReverse(reverse);
    return new IndexQuery<>(rows, all.build(), null, null);
  }

  /** Requires the next fields to have these values. An array matches if one element does. */
  public IndexQuery<K, V> equal(Object... values) {
    require(!hasBound() && !query.hasStartsWith(), "equal must precede a range or a prefix");
    var narrowed = query.toBuilder();
    for (Object value : Objects.requireNonNull(values, IndexValues.NULL)) {
      narrowed.addEqual(value(value));
    }
    return with(narrowed);
  }

  /** Requires the next field to be from {@code start}, inclusive, to {@code end}, exclusive. */
  public IndexQuery<K, V> between(Object start, Object end) {
    return atLeast(start).below(end);
  }

  /** Requires the next field to be of the same JSON type as {@code start}, and not less. */
  public IndexQuery<K, V> atLeast(Object start) {
    require(!query.hasStart() && !query.hasStartsWith(), "it already has a start or a prefix");
    return with(query.toBuilder().setStart(value(start)));
  }

  /** Requires the next field to be of the same JSON type as {@code end}, and less. */
  public IndexQuery<K, V> below(Object end) {
    require(!query.hasEnd() && !query.hasStartsWith(), "it already has an end or a prefix");
    return with(query.toBuilder().setEnd(value(end)));
  }

  /** Requires the next field to be text that begins with {@code prefix}. Case matters. */
  public IndexQuery<K, V> startsWith(String prefix) {
    require(!hasBound() && !query.hasStartsWith(), "it already has a range or a prefix");
    Objects.requireNonNull(prefix, "the prefix is null");
    return with(query.toBuilder().setStartsWithBytes(IndexValues.utf8(prefix)));
  }

  /**
   * Restricts the query to the rows with a hash tag, so that it reads only one shard. Requires a
   * keyspace with hash tags.
   *
   * @param tag with {@link Codec#tuple(int)}, the tagged components, such as {@code Key.of("ann")};
   *     otherwise, the part of a key between the braces
   * @throws IllegalArgumentException if {@code tag} is more or less than a tag
   */
  public IndexQuery<K, V> within(K tag) {
    return with(query.toBuilder().setTag(IndexValues.tag(rows.keyCodec(), tag)));
  }

  /** Returns this query in the opposite order. The bounds keep their meaning. */
  public IndexQuery<K, V> reversed() {
    return with(query.toBuilder().setReverse(!query.getReverse()));
  }

  /**
   * Returns the part of this query that follows a page, which any process may have read. A row
   * whose fields have changed in between may appear twice or never, unless both pages are {@link
   * #in} one snapshot.
   *
   * @param position the {@link RowPage#next} of a page of the same query. Reads refuse another's.
   * @throws RefusedException if the position is corrupt
   */
  public IndexQuery<K, V> from(String position) {
    try {
      return new IndexQuery<>(rows, query, ScanPosition.parse(position), snapshot);
    } catch (io.capstan.error.CapstanException e) {
      throw refusal(e);
    }
  }

  /** Returns this query in a snapshot, which must have been taken after the index was ready. */
  public IndexQuery<K, V> in(Snapshot snapshot) {
    return new IndexQuery<>(rows, query, position, Objects.requireNonNull(snapshot));
  }

  /**
   * Returns all matching rows. Like {@link Keyspace#scan()}, the stream reads separate pages while
   * it is consumed.
   */
  public Stream<Entry<K, V>> entries() {
    return stream(query, rows::decodedRow);
  }

  /** Like {@link #entries}, but returns only the keys. Values are not sent to the client. */
  public Stream<K> keys() {
    return stream(keysOnly(), this::key);
  }

  /**
   * Returns the first {@code size} rows, or fewer at the end. A large page takes several requests,
   * each with its own deadline. At level STRONG, a page of any size is one snapshot.
   *
   * @throws IllegalArgumentException if {@code size} is less than 1
   * @throws UnavailableException if a shard cannot be read by the deadline; the call can be
   *     repeated
   * @throws CodecException if a key or value cannot be decoded
   */
  public RowPage<Entry<K, V>> page(int size) {
    return read(rows.caller().blocking(), query, size, rows::decodedRow).await();
  }

  /** Like {@link #page}, but does not block. */
  public CompletableFuture<RowPage<Entry<K, V>>> pageAsync(int size) {
    return read(rows.caller(), query, size, rows::decodedRow);
  }

  /** Like {@link #page}, but returns only the keys. Values are not sent to the client. */
  public RowPage<K> keyPage(int size) {
    return read(rows.caller().blocking(), keysOnly(), size, this::key).await();
  }

  /** Like {@link #keyPage}, but does not block. */
  public CompletableFuture<RowPage<K>> keyPageAsync(int size) {
    return read(rows.caller(), keysOnly(), size, this::key);
  }

  private <T> Stream<T> stream(io.capstan.v1.IndexQuery wanted, Function<Row, T> decode) {
    rows.caller().guard().requireOutside(VERB);
    try {
      return new PageReader<>(rows.caller(), VERB, scanner(rows.caller(), wanted, 0), decode)
          .stream();
    } catch (io.capstan.error.CapstanException e) {
      throw refusal(e);
    }
  }

  private <T> Call<RowPage<T>> read(
      Caller caller, io.capstan.v1.IndexQuery wanted, int size, Function<Row, T> decode) {
    var paged = wanted.toBuilder().setLimit(PageReader.rowsPerRequest(size)).build();
    return PageReader.readAll(caller, VERB, sender -> scanner(sender, paged, size), decode);
  }

  private Scanner scanner(Caller sender, io.capstan.v1.IndexQuery wanted, long limit) {
    return snapshot == null
        ? sender.keyspace().query(wanted, limit, position)
        : snapshot.raw().scanner(sender.keyspace(), wanted, limit, position);
  }

  private io.capstan.v1.IndexQuery keysOnly() {
    return query.toBuilder().setKeysOnly(true).build();
  }

  private K key(Row row) {
    return rows.decodedKey(row.key());
  }

  private IndexValue value(Object value) {
    return IndexValues.of(rows.valueCodec(), value);
  }

  private boolean hasBound() {
    return query.hasStart() || query.hasEnd();
  }

  private IndexQuery<K, V> with(io.capstan.v1.IndexQuery.Builder changed) {
    return new IndexQuery<>(rows, changed.build(), position, snapshot);
  }

  private void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalStateException("query of index " + query.getIndex() + ": " + problem);
    }
  }

  private RuntimeException refusal(io.capstan.error.CapstanException failure) {
    return Failures.withCallerStack(Failures.of(failure, VERB + " of " + rows.name()));
  }
}
