package io.capstan.server.storage;

import io.capstan.server.storage.RowStore.KeyRange;
import java.util.List;

/**
 * The extent of the known corruption in a store.
 *
 * @param ranges the keys that may be unreadable
 * @param salvageBytes the free disk space that {@link RowStore#salvage} needs
 */
public record Damage(List<KeyRange> ranges, long salvageBytes) {
  /** Returns corruption of unknown extent, which only a copy of the whole store removes. */
  public static Damage anywhere(RowStore store) {
    return new Damage(List.of(KeyRange.ALL), store.fileBytes());
  }
}
