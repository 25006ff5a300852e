package io.capstan.backup;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.Counters;
import io.capstan.server.core.crdt.Part;
import io.capstan.server.core.crdt.PartView;
import java.math.BigInteger;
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

  private final boolean foldsRequests;
  private @Nullable CrdtKey current;
  private @Nullable PartView view;

  /**
   * Creates a conversion.
   *
   * @param foldsRequests whether to restore additions with a request id as already folded, which
   *     needs metadata format 9. Their amounts then count once even if the target has folded them
   */
  CrdtParts(boolean foldsRequests) {
    this.foldsRequests = foldsRequests;
  }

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
      // The marker of an unfolded addition is restored with its counter, or not at all.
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
      if (current.isCounter()) {
        unfolded.clear();
        counted.stream()
            .filter(
                part -> part.isRequest() && !Counters.isFolded(requireNonNull(view).state(), part))
            .forEach(part -> unfolded.add(part.key()));
      }
      ready.addAll(
          foldsRequests && current.isCounter() && !unfolded.isEmpty()
              ? folded(current, parts)
              : parts);
    }
    counted.clear();
    current = null;
    view = null;
  }

  /** Moves the additions with a request id into the counter's share, and leaves their markers. */
  private List<Part> folded(CrdtKey counter, List<Part> parts) {
    PartKey share = Part.share(counter.key());
    List<Part> restored = new ArrayList<>();
    BigInteger sum = BigInteger.ZERO;
    for (Part part : parts) {
      if (part.isRequest() || part.key().equals(share)) {
        sum = sum.add(part.amount());
      } else {
        restored.add(part);
      }
    }
    restored.add(new Part(share, Row.of(counted.get(0).row().version(), Part.payload(sum))));
    counted.stream()
        .filter(part -> unfolded.contains(part.key()))
        .forEach(part -> restored.add(new Part(Part.marker(part.key()), part.row())));
    return restored;
  }

  /** Removes and returns the next part to restore, or null if more rows must be added first. */
  @Nullable Part poll() {
    return ready.poll();
  }
}
