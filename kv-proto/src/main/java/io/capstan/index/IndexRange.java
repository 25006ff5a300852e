package io.capstan.index;

import static io.capstan.index.IndexDefinitions.invalid;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.KeyRange;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The sort keys that a valid query reads. A sort key is an entry's encoded values followed by its
 * row's key, and a position is the index's id followed by a sort key. Immutable.
 *
 * <p>A range has an inclusive start and an exclusive end, in ascending order even for a reverse
 * query. Neither is ever empty. They are equal if the range has no keys.
 */
public final class IndexRange {
  private final IndexDefinition index;
  private final boolean reverse;
  private final ByteString id;
  private final KeyRange whole;
  private final KeyRange remaining;

  private IndexRange(IndexDefinition index, IndexQuery query) {
    this.index = index;
    reverse = query.getReverse();
    id = ByteString.copyFrom(ByteBuffer.allocate(Integer.BYTES).putInt(index.getId()).array());
    whole = QueryBounds.of(index, query);
    KeyRange rest = query.getAfter().isEmpty() ? whole : after(query);
    remaining = query.getUntil().isEmpty() ? rest : until(rest, sortKey(query.getUntil()));
  }

  /**
   * Validates a query, and returns its range.
   *
   * @throws io.capstan.error.CapstanException INVALID_ARGUMENT or LIMIT_EXCEEDED
   */
  public static IndexRange of(IndexDefinition index, IndexQuery query) {
    Limits.checkScanRows(query.getLimit());
    if (query.hasTag()) {
      checkTag(query.getTag());
    }
    return new IndexRange(index, query);
  }

  public IndexDefinition index() {
    return index;
  }

  /** Returns the sort keys of all of the query's pages. */
  public KeyRange whole() {
    return whole;
  }

  /** Returns the part of the whole range between the query's {@code after} and {@code until}. */
  public KeyRange remaining() {
    return remaining;
  }

  /** Returns true if the remaining range has no keys. */
  public boolean isEmpty() {
    return remaining.getStart().equals(remaining.getEnd());
  }

  public boolean reverse() {
    return reverse;
  }

  /** Returns the order in which the query returns sort keys, and also positions. */
  public Comparator<ByteString> order() {
    return reverse ? KeyRanges.ORDER.reversed() : KeyRanges.ORDER;
  }

  /**
   * Returns the values of the one entry at which the query returns a row: the first in the whole
   * range, in the query's order. That entry may belong to an earlier page.
   *
   * @param values all of the row's {@link Extraction#values}
   */
  public Optional<ByteString> firstMatch(List<ByteString> values) {
    for (int i = 0; i < values.size(); i++) {
      ByteString each = values.get(reverse ? values.size() - 1 - i : i);
      // No bound extends a whole tuple, so the row's key cannot affect the comparison.
      if (KeyRanges.contains(whole, each)) {
        return Optional.of(each);
      }
    }
    return Optional.empty();
  }

  /** Returns the sort key at which the query returns a row, if it is in the remaining range. */
  public Optional<ByteString> remainingMatch(ByteString key, List<ByteString> values) {
    return firstMatch(values)
        .map(first -> first.concat(key))
        .filter(sortKey -> KeyRanges.contains(remaining, sortKey));
  }

  /** Returns the row's key in the sort key of a stored entry. A position's may be malformed. */
  public ByteString rowKey(ByteString sortKey) {
    int offset = 0;
    for (int field = 0; field < index.getFieldsCount(); field++) {
      offset = ValueEncoder.valueEnd(sortKey, offset);
    }
    return sortKey.substring(offset);
  }

  public ByteString position(ByteString sortKey) {
    return id.concat(sortKey);
  }

  /**
   * Returns the sort key of a position. One of another index is refused with INDEX_UNKNOWN, because
   * that index may have been dropped since, or be newer than this node's metadata.
   */
  public ByteString sortKey(ByteString position) {
    int sizeMax = id.size() + FieldExtractor.ENTRY_BYTES_MAX + Limits.KEY_BYTES_MAX;
    int sizeMin = id.size() + 2; // a value and a key
    if (position.size() < sizeMin || position.size() > sizeMax) {
      throw invalid("the cursor is malformed; start from the first page");
    }
    if (!position.startsWith(id)) {
      throw CapstanException.of(
          Failure.INDEX_UNKNOWN,
          ("the cursor is not from the index %s, or the index has been dropped and created again;"
                  + " start from the first page")
              .formatted(index.getName()));
    }
    return position.substring(id.size());
  }

  /** Accepts a position outside the bounds, which may move between pages, as "an hour ago" does. */
  private KeyRange after(IndexQuery query) {
    ByteString last = sortKey(query.getAfter());
    if (!last.startsWith(QueryBounds.equalValues(query).toByteString())) {
      throw invalid("the cursor is from a query for other values; start from the first page");
    }
    KeyRange.Builder rest = whole.toBuilder();
    return (reverse
            ? rest.setEnd(clamp(whole, last))
            : rest.setStart(clamp(whole, KeyRanges.successor(last))))
        .build();
  }

  private KeyRange until(KeyRange range, ByteString last) {
    KeyRange.Builder part = range.toBuilder();
    return (reverse
            ? part.setStart(clamp(range, last))
            : part.setEnd(clamp(range, KeyRanges.successor(last))))
        .build();
  }

  private static ByteString clamp(KeyRange range, ByteString sortKey) {
    if (KeyRanges.ORDER.compare(sortKey, range.getStart()) < 0) {
      return range.getStart();
    }
    return KeyRanges.contains(range, sortKey) ? sortKey : range.getEnd();
  }

  private static void checkTag(ByteString tag) {
    IndexDefinitions.checkAtMost("tag bytes", tag.size(), "KEY_BYTES_MAX", Limits.KEY_BYTES_MAX);
    if (tag.isEmpty()) {
      throw invalid("the hash tag is empty; omit it to query all rows");
    }
    for (int i = 0; i < tag.size(); i++) {
      if (tag.byteAt(i) == '}') {
        throw invalid("the hash tag contains '}'; give the tag without its braces");
      }
    }
  }
}
