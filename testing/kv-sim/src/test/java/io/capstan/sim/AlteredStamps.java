package io.capstan.sim;

import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.RowSummary;
import io.capstan.server.eventual.merkle.StampTable;
import io.capstan.server.node.Substitutes;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A stamp table with a planted bug: it skips one of the two ways of discarding entries. */
record AlteredStamps(StampTable own, Skipped skipped) implements StampTable {
  enum Skipped {
    REMOVE,
    FORGET
  }

  static Substitutes skipping(Skipped skipped) {
    return new Substitutes() {
      @Override
      public StampTable stampTable(StampTable own) {
        return new AlteredStamps(own, skipped);
      }
    };
  }

  @Override
  public @Nullable RowSummary get(byte[] key) {
    return own.get(key);
  }

  @Override
  public void put(byte[] key, RowSummary row, boolean mayEvict) {
    own.put(key, row, mayEvict);
  }

  @Override
  public void remove(byte[] key) {
    if (skipped != Skipped.REMOVE) {
      own.remove(key);
    }
  }

  @Override
  public void forget(Predicate<KeyspaceSlice> slices) {
    if (skipped != Skipped.FORGET) {
      own.forget(slices);
    }
  }
}
