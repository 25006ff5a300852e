package io.capstan.server.eventual.quorum;

import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.Footprints;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a list of keys, by position, including tombstones and expired rows. Any key can be
 * skipped, in which case nothing is known about it. Not thread-safe while rows are added.
 */
public final class KeyRows {
  /** The payload size after which a replica skips the remaining keys. */
  public static final int BYTES_MAX = 256 << 10;

  private final List<@Nullable Row> rows = new ArrayList<>();
  private final BitSet skipped = new BitSet();

  /** Appends the next key's row, which is null if the key has none. */
  public void add(@Nullable Row row) {
    rows.add(row);
  }

  /** Skips the next key. */
  public void skip() {
    skipped.set(rows.size());
    rows.add(null);
  }

  /** Appends the row at a position of another list, or skips the key if that list did. */
  void addFrom(KeyRows other, int position) {
    if (other.has(position)) {
      add(other.row(position));
    } else {
      skip();
    }
  }

  /** Returns the position from which all keys are skipped. */
  public int size() {
    return rows.size();
  }

  /** Returns true unless the key at a position was skipped. */
  public boolean has(int position) {
    return position < rows.size() && !skipped.get(position);
  }

  /** Returns the row at a position below {@link #size}, or null if there is none. */
  public @Nullable Row row(int position) {
    return rows.get(position);
  }

  /** Returns the rows on which this and the other replica agree. The other keys are skipped. */
  KeyRows agreeing(KeyRows other) {
    if (other.equals(this)) {
      return this;
    }
    KeyRows agreed = new KeyRows();
    for (int i = 0; i < size(); i++) {
      if (has(i) && other.has(i) && Objects.equals(row(i), other.row(i))) {
        agreed.add(row(i));
      } else {
        agreed.skip();
      }
    }
    return agreed;
  }

  long footprint() {
    long bytes = 0;
    for (Row row : rows) {
      bytes += Footprints.of(row);
    }
    return bytes;
  }
}
