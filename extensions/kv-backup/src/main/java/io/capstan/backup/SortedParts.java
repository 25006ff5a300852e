package io.capstan.backup;

import com.google.protobuf.ByteString;
import io.capstan.ring.PartKey;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The part rows of a slice in key order. {@link CrdtParts} orders only the user keys, so this sorts
 * the parts of each. A key with too many parts for the heap yields several sorted runs. Not
 * thread-safe.
 */
final class SortedParts {
  private static final long RUN_BYTES_MAX = 8 << 20;
  private static final int PART_OVERHEAD_BYTES = 256;

  private final KeyspaceRows rows;
  private final TreeMap<ByteString, KeyspaceRows.Live> run = new TreeMap<>(KeyspaceRows.KEY_ORDER);
  private KeyspaceRows.@Nullable Live ahead;

  SortedParts(KeyspaceRows rows) {
    this.rows = rows;
    this.ahead = rows.nextLive();
  }

  KeyspaceRows.@Nullable Live next() {
    if (run.isEmpty() && ahead != null) {
      ByteString owner = owner(ahead);
      long bytes = 0;
      while (ahead != null && bytes < RUN_BYTES_MAX && owner(ahead).equals(owner)) {
        run.put(ahead.key(), ahead);
        bytes += PART_OVERHEAD_BYTES + ahead.key().size() + ahead.row().payload().size();
        ahead = rows.nextLive();
      }
    }
    var first = run.pollFirstEntry();
    return first == null ? null : first.getValue();
  }

  private static ByteString owner(KeyspaceRows.Live part) {
    return PartKey.parse(part.key()).orElseThrow().key();
  }
}
