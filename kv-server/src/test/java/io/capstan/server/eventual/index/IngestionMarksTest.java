package io.capstan.server.eventual.index;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.storage.FaultyRowStore;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import java.util.List;
import org.junit.jupiter.api.Test;

class IngestionMarksTest {
  private static final List<KeyspaceSlice> FIRST = List.of(new KeyspaceSlice(2, 0));
  private static final List<KeyspaceSlice> SECOND = List.of(new KeyspaceSlice(2, 1));

  @Test
  void aMarkNeedsNoFurtherSyncUntilBuildsResume() {
    FaultyRowStore store = new FaultyRowStore(new MemoryRowStore());
    store.write(IndexCoverage.enable(new RowStore.Batch()));
    RowIndexes indexes = new RowIndexes(store);

    indexes.ingesting(
        FIRST,
        () -> {
          store.failFlushes(true);
          indexes.ingesting(FIRST, () -> {});
          assertThrows(StoreException.class, () -> indexes.ingesting(SECOND, () -> {}));
        });

    assertThrows(StoreException.class, () -> indexes.ingesting(FIRST, () -> {}));
  }
}
