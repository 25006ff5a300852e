package io.capstan.server.cluster.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.v1.Compaction;
import io.capstan.v1.Keyspace;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RequestedCompactionsTest {
  private final Queue<Runnable> thread = new ArrayDeque<>();

  private RequestedCompactions onAFullDisk(RowStore store) {
    NodeSpace space = new NodeSpace(new MembershipView(), () -> store, store);
    return new RequestedCompactions(space, () -> 0, new AtomicLong()::incrementAndGet, thread::add);
  }

  @Test
  void theSameRequestJoinsARunningCompactionAndAnotherIsRefused() {
    RequestedCompactions compactions = onAFullDisk(new MemoryRowStore());
    Keyspace orders = Keyspace.newBuilder().setName("orders").build();
    Compaction first = compactions.start(orders);
    assertEquals(first, compactions.start(orders));
    assertThrows(CapstanException.class, () -> compactions.start(null));
    thread.remove().run();
    assertTrue(thread.isEmpty());
    assertEquals(first.getId() + 1, compactions.start(null).getId());
  }

  @Test
  void aLackOfSpaceIsReported(@TempDir Path directory) {
    try (RowStore store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.STRONG)) {
      RequestedCompactions compactions = onAFullDisk(store);
      compactions.start(null);
      thread.remove().run();
      Compaction result = compactions.latest().orElseThrow();
      assertFalse(result.getRunning());
      assertTrue(result.getFailure().contains("too little free space"), result::toString);
    }
  }
}
