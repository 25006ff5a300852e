package io.capstan.server.storage;

import static org.junit.jupiter.api.Assertions.assertNull;

import org.junit.jupiter.api.Test;

class MemoryRowStoreTest extends RowStoreContract {
  private final MemoryRowStore store = new MemoryRowStore();

  @Override
  protected RowStore store() {
    return store;
  }

  @Override
  protected RowStore afterCrash() {
    return store.afterCrash();
  }

  @Test
  void aCrashLosesUnflushedWrites() {
    write(new RowStore.Batch().put(b("a"), b("1")));

    assertNull(afterCrash().get(b("a")));
  }
}
