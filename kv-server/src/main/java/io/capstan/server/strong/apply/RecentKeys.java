package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.ring.KeyRanges;
import io.capstan.server.core.history.History;
import io.capstan.v1.KeyRange;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/**
 * The keys that the latest entries changed in a replica's watched histories. They outlive a
 * compaction, and prove that a watch which it overtook between two polls has missed nothing. Not
 * thread-safe.
 */
final class RecentKeys {
  static final int BYTES_MAX = 1 << 20;

  /** The approximate heap of a key beyond its bytes. */
  private static final int OVERHEAD_BYTES = 80;

  /** The number of entries without a poll after which a keyspace no longer counts as watched. */
  private static final int UNPOLLED_ENTRIES_MAX = 20_000;

  private final Map<Integer, Span> spans = new HashMap<>();
  private final Deque<Changed> keys = new ArrayDeque<>();
  private long bytes;

  /** The revisions of one keyspace, from start to before end, whose keys are all known. */
  private static final class Span {
    private long start;
    private long end;
    private int unpolledEntries;
  }

  private record Changed(Span span, long firstRevision, long lastRevision, ByteString key) {}

  void polled(int keyspace) {
    spans.computeIfAbsent(keyspace, any -> new Span()).unpolledEntries = 0;
  }

  void add(int keyspace, History.Added added) {
    Span span = spans.get(keyspace);
    if (span == null || ++span.unpolledEntries > UNPOLLED_ENTRIES_MAX) {
      spans.remove(keyspace);
      return;
    }
    if (added.skipped() || added.unlisted()) {
      span.start = added.lastRevision() + 1;
    } else if (added.firstRevision() != span.end) {
      span.start = added.firstRevision();
    }
    span.end = added.lastRevision() + 1;
    for (ByteString key : added.keys()) {
      // The copy keeps the key from retaining its log entry.
      ByteString copy = UnsafeByteOperations.unsafeWrap(key.toByteArray());
      keys.add(new Changed(span, added.firstRevision(), added.lastRevision(), copy));
      bytes += OVERHEAD_BYTES + key.size();
    }
    while (bytes > BYTES_MAX) {
      Changed oldest = keys.remove();
      bytes -= OVERHEAD_BYTES + oldest.key.size();
      oldest.span.start = Math.max(oldest.span.start, oldest.lastRevision + 1);
    }
  }

  /** Returns the first revision, at or after {@code from}, that may have changed a range. */
  long firstChange(int keyspace, KeyRange range, long from) {
    Span span = spans.get(keyspace);
    if (span == null || from < span.start) {
      return from;
    }
    long first = span.end;
    for (var newest = keys.descendingIterator(); newest.hasNext(); ) {
      Changed changed = newest.next();
      if (changed.span.equals(span)) {
        if (changed.lastRevision < from) {
          break;
        }
        first = KeyRanges.contains(range, changed.key) ? changed.firstRevision : first;
      }
    }
    return Math.max(from, first);
  }
}
