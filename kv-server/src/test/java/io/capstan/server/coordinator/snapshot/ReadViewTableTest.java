package io.capstan.server.coordinator.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.SnapshotCommand;
import io.capstan.server.coordinator.FakeShard;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import io.capstan.server.strong.apply.ReadView;
import io.capstan.server.strong.apply.Replica;
import io.capstan.server.strong.apply.ShardRows;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.server.testing.FakeTimers;
import io.capstan.v1.Shard;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The limits of held snapshots. */
class ReadViewTableTest {
  private static final ReadViewTable.Id ID = new ReadViewTable.Id(3, 1);

  private final FakeTimers time = new FakeTimers();
  private final AtomicBoolean hasDiskSpace = new AtomicBoolean(true);
  private final ReadViewTable table =
      new ReadViewTable(hasDiskSpace::get, time, time, Runnable::run);
  private final SizedStore store = new SizedStore();
  private final ShardRows rows = new Replica(store).rows;
  private final ReadView readView = rows.openView(ReadView.Mode.PIVOT).toCompletableFuture().join();

  @BeforeEach
  void hold() {
    var replica = new ShardReplica(Shard.getDefaultInstance(), new FakeShard(), rows);
    table.add(
        ID,
        new ReadViewTable.Entry(
            replica, readView, 1, 0, SnapshotCommand.Decisions.getDefaultInstance()),
        Duration.ofMinutes(1));
    time.advance(Duration.ofSeconds(5));
  }

  @Test
  void aReadViewEndsWithItsLifetime() {
    time.advance(Duration.ofSeconds(54));
    assertSame(readView, table.get(ID).readView());
    assertClosedWithinASecond();
  }

  @Test
  void aProvisionalReadViewEndsUnlessItIsKeptInTime() {
    var terms = SnapshotCommand.Hold.newBuilder().setMillis(60_000).setProvisional(true).build();
    ReadViewTable.Id kept = new ReadViewTable.Id(3, 2);
    ReadViewTable.Id lost = new ReadViewTable.Id(3, 3);
    for (ReadViewTable.Id id : List.of(kept, lost)) {
      assertTrue(readView.retain());
      table.add(id, table.get(ID), terms);
    }
    time.advance(Duration.ofSeconds(9));
    table.keep(kept);
    time.advance(Duration.ofSeconds(30));

    assertSame(readView, table.get(kept).readView());
    assertThrows(CapstanException.class, () -> table.keep(lost));
    assertEquals(2, table.size());
  }

  @Test
  void aReadViewEndsWhenTheStoreHasGrownTooMuch() {
    store.bytes += ReadViewTable.GROWTH_BYTES_MAX;
    time.advance(Duration.ofSeconds(5));
    assertSame(readView, table.get(ID).readView());
    store.bytes++;
    assertClosedWithinASecond();
  }

  @Test
  void aReadViewEndsWhenTheDiskFills() {
    hasDiskSpace.set(false);
    assertClosedWithinASecond();
  }

  @Test
  void aReadViewEndsWithItsReplica() {
    rows.close();
    assertClosedWithinASecond();
  }

  private void assertClosedWithinASecond() {
    time.advance(Duration.ofSeconds(1));
    assertEquals(
        Failure.SNAPSHOT_EXPIRED,
        assertThrows(CapstanException.class, () -> table.get(ID)).failure());
    assertFalse(readView.retain());
    assertEquals(0, time.pending());
  }

  private static final class SizedStore implements RowStore {
    private final RowStore rows = new MemoryRowStore();
    long bytes = 1L << 40;

    @Override
    public long fileBytes() {
      return bytes;
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
      return rows.get(key);
    }

    @Override
    public void write(RowStore.Batch batch) {
      rows.write(batch);
    }

    @Override
    public RowStore.View snapshot() {
      return rows.snapshot();
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}
