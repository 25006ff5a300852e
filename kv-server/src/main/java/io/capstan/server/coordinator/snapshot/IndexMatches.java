package io.capstan.server.coordinator.snapshot;

import com.google.protobuf.ByteString;
import io.capstan.index.FieldExtractor;
import io.capstan.log.v1.Intent;
import io.capstan.ring.KeyRanges;
import io.capstan.server.core.index.IndexKeys;
import io.capstan.server.strong.apply.RowReader;
import io.capstan.server.strong.apply.ViewWindow;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The test of whether a row or a write belongs in the part of an index that one page has covered.
 * Writes that do not are ignored, so that they cannot make a query take another snapshot.
 */
final class IndexMatches {
  private static final ByteString A_SUM = ByteString.copyFromUtf8("0");

  private final RowReader.IndexScan scan;
  private final @Nullable ByteString last;
  private final FieldExtractor extractor;

  /** Creates the test for a page that ends with the sort key {@code last}, or else the range. */
  IndexMatches(RowReader.IndexScan scan, @Nullable ByteString last) {
    this.scan = scan;
    this.last = last;
    this.extractor = FieldExtractor.of(scan.range().index().getFieldsList());
  }

  /** Returns the sort key at which the page has a row with this value, if any. */
  Optional<ByteString> sortKey(ByteString key, ByteString value) {
    return scan.range()
        .remainingMatch(key, extractor.extract(key, value).values())
        .filter(this::covers);
  }

  /** Returns true if a row that is not in the page could be, depending on the lock's outcome. */
  boolean mayAdd(Intent.Lock lock, long timeMillis) {
    if (lock.getKeyspaceIncarnation() != scan.keyspaceIncarnation() || !reads(lock.getKey())) {
      return false;
    }
    // The page omits an expired row, which an undecided transaction may still need to be live.
    return (lock.getReadExpiryMillis() != 0 && lock.getReadExpiryMillis() <= timeMillis)
        || (lock.hasPut() && sortKey(lock.getKey(), lock.getPut()).isPresent())
        || (lock.hasAddition() && !extractor.extract(lock.getKey(), A_SUM).values().isEmpty());
  }

  boolean covers(ViewWindow.Entry entry) {
    return entry.keyspace() == scan.keyspaceIncarnation()
        && entry.index() == scan.range().index().getId()
        && covers(entry.sortKey())
        && reads(entry.key());
  }

  private boolean covers(ByteString sortKey) {
    return KeyRanges.contains(scan.range().remaining(), sortKey)
        && (last == null || scan.range().order().compare(sortKey, last) <= 0);
  }

  private boolean reads(ByteString key) {
    ByteString tag = scan.tag();
    return scan.filter().test(key) && (tag == null || tag.equals(IndexKeys.tagOf(key)));
  }
}
