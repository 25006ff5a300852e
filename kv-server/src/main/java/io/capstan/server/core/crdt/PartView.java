package io.capstan.server.core.crdt;

import io.capstan.log.v1.CounterState;
import io.capstan.log.v1.CounterState.Offset;
import io.capstan.log.v1.CrdtEntry;
import io.capstan.log.v1.CrdtState;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.server.core.Row;
import java.math.BigInteger;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A CRDT presented as part rows alone, which is how reads, scans and restores combine its state row
 * with its stored parts. Each entry of the state appears as a part, and so does the amount in a
 * counter's state. Stored parts that the state has removed or absorbed are hidden. Immutable.
 */
public final class PartView {
  private final CrdtKey key;
  private final @Nullable Row row;
  private final CrdtState state;
  private final Map<Long, Offset> offsets;

  /** Creates the view of a CRDT, whose state row is null if it has none. */
  public PartView(CrdtKey key, @Nullable Row row) {
    this.key = key;
    this.row = row;
    this.state = CrdtRows.decode(row);
    this.offsets = Counters.offsets(state);
  }

  public CrdtState state() {
    return state;
  }

  /**
   * Returns the visible parts in no particular order, including expired ones.
   *
   * @param stored some or all of the stored parts, which may include tombstones
   * @param wanted selects the parts to take from the state
   */
  public List<Part> parts(List<Part> stored, Predicate<PartKey> wanted) {
    Map<PartKey, Part> parts = new LinkedHashMap<>();
    stored.forEach(part -> shown(part).ifPresent(shown -> parts.put(part.key(), shown)));
    for (CrdtEntry entry : state.getEntriesList()) {
      PartKey part = new PartKey(key.key(), key.kind(), entry.getName(), entry.getId());
      if (wanted.test(part)) {
        parts.put(part, new Part(part, Entries.row(entry)));
      }
    }
    BigInteger share = Counters.share(state);
    if (row != null && share.signum() != 0 && wanted.test(Part.share(key.key()))) {
      Part own = new Part(Part.share(key.key()), Row.of(row.version(), Part.payload(share)));
      parts.merge(
          own.key(), own, (restored, unused) -> own.withAmount(share.add(restored.amount())));
    }
    return List.copyOf(parts.values());
  }

  /** Returns a stored part as readers see it, or empty if it is hidden. */
  public Optional<Part> shown(Part part) {
    if (part.row().isDeleted()
        || Entries.isRemoved(state, part.key().id())
        || Counters.isFolded(state, part)) {
      return Optional.empty();
    }
    if (!hasOffset(part)) {
      return Optional.of(part);
    }
    Offset observed = offset(part.key());
    BigInteger rest = part.amount().subtract(BigInteger.valueOf(observed.getAmount()));
    // The later version that the deletion observed may not have arrived, or may be lost.
    boolean isOutdated = part.millis() < observed.getWrittenMillis();
    return isOutdated || rest.signum() == 0 ? Optional.empty() : Optional.of(part.withAmount(rest));
  }

  /**
   * Returns what a read of a counter has observed, from which {@link Counters#deletion} makes an
   * update.
   *
   * @param stored the part rows that the read found
   * @param millis the time at which the read began
   */
  public CounterState observed(List<Part> stored, long millis) {
    // The sums in a tombstone mean nothing once it is purged and the counter starts over.
    return Counters.observed(
        row != null && row.isDeleted() ? CrdtState.getDefaultInstance() : state, stored, millis);
  }

  /** Returns true if a deletion of the counter has observed the part. */
  public boolean hasOffset(Part part) {
    return !offsets.isEmpty() && offsets.containsKey(Counters.hash(part.key()));
  }

  /** Returns the amount to store under {@link Part#share} for that part to show {@code amount}. */
  public BigInteger storedShare(BigInteger amount) {
    long deleted = offset(Part.share(key.key())).getAmount();
    return amount.subtract(Counters.share(state)).add(BigInteger.valueOf(deleted));
  }

  private Offset offset(PartKey part) {
    return offsets.getOrDefault(Counters.hash(part), Offset.getDefaultInstance());
  }
}
