package io.capstan.backup;

import com.google.protobuf.ByteString;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.Part;
import io.capstan.server.core.crdt.PartView;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The conversion of a backup's CRDTs to part rows, which a restore can write with plain puts. The
 * rows of a slice must be added in key order. Not thread-safe.
 */
final class CrdtParts {
  private final Deque<Part> ready = new ArrayDeque<>();

  /** The stored parts of the current CRDT if it is a counter. Other parts can be large. */
  private final List<Part> counted = new ArrayList<>();

  /** The additions of the last counter that have request ids and were not folded. */
  private final Set<PartKey> unfolded = new HashSet<>();

  private @Nullable CrdtKey current;
  private @Nullable PartView view;

  /** Adds a stored row, which may be a tombstone. */
  void add(ByteString key, Row row) {
    CrdtKey crdt = CrdtKey.containing(key).orElse(null);
    if (crdt == null || !crdt.equals(current)) {
      flush();
      current = crdt;
      view = crdt == null ? null : new PartView(crdt, row.isCrdt() ? row : null);
    }
    PartKey.parse(key).ifPresent(part -> add(new Part(part, row)));
  }

  private void add(Part part) {
    if (view == null) {
      // A marker would make the cluster ignore the restored addition as a repetition.
      if (!unfolded.contains(Part.request(part.key().key(), part.key().name()))) {
        ready.add(part);
      }
    } else if (part.key().kind() == PartKey.Kind.COUNT) {
      counted.add(part);
    } else {
      view.shown(part).ifPresent(ready::add);
    }
  }

  /** Ends the current CRDT, and makes its remaining parts available. */
  void flush() {
    if (view != null && current != null) {
      List<Part> parts = view.parts(counted, key -> true);
      ready.addAll(parts);
      if (current.isCounter()) {
        unfolded.clear();
        parts.stream().filter(Part::isRequest).forEach(part -> unfolded.add(part.key()));
        for (Part part : counted) {
          // A deletion hides the addition, but its request id must still count only once.
          if (part.isRequest() && view.hasOffset(part) && unfolded.add(part.key())) {
            ready.add(new Part(Part.marker(part.key()), part.row()));
          }
        }
      }
    }
    counted.clear();
    current = null;
    view = null;
  }

  /** Removes and returns the next part to restore, or null if more rows must be added first. */
  @Nullable Part poll() {
    return ready.poll();
  }
}
