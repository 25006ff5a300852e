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
import io.capstan.server.strong.apply.Pin;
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
class PinTableTest {
  private static final PinTable.Id ID = new PinTable.Id(3, 1);

  private final FakeTimers time = new FakeTimers();
  private final AtomicBoolean hasDiskSpace = new AtomicBoolean(true);
  private final PinTable table = new PinTable(hasDiskSpace::get, time, time, Runnable::run);
  private final SizedStore store = new SizedStore();
  private final ShardRows rows = new Replica(store).rows;
  private final Pin pin = rows.pin(Pin.Mode.PIVOT).toCompletableFuture().join();

  @BeforeEach
  void hold() {
    var replica = new ShardReplica(Shard.getDefaultInstance(), new FakeShard(), rows);
    table.add(
        ID,
        new PinTable.Entry(replica, pin, 1, 0, SnapshotCommand.Decisions.getDefaultInstance()),
        Duration.ofMinutes(1));
    time.advance(Duration.ofSeconds(5));
  }

  @Test
  void aPinEndsWithItsLifetime() {
    time.advance(Duration.ofSeconds(54));
    assertSame(pin, table.get(ID).pin());
    assertClosedWithinASecond();
  }

  @Test
  void aProvisionalPinEndsUnlessItIsKeptInTime() {
    var terms = SnapshotCommand.Hold.newBuilder().setMillis(60_000).setProvisional(true).build();
    PinTable.Id kept = new PinTable.Id(3, 2);
    PinTable.Id lost = new PinTable.Id(3, 3);
    for (PinTable.Id id : List.of(kept, lost)) {
      assertTrue(pin.retain());
      table.add(id, table.get(ID), terms);
    }
    time.advance(Duration.ofSeconds(9));
    table.keep(kept);
    time.advance(Duration.ofSeconds(30));

    assertSame(pin, table.get(kept).pin());
    assertThrows(CapstanException.class, () -> table.keep(lost));
    assertEquals(2, table.size());
  }

  @Test
  void aPinEndsWhenTheStoreHasGrownTooMuch() {
    store.bytes += PinTable.GROWTH_BYTES_MAX;
    time.advance(Duration.ofSeconds(5));
    assertSame(pin, table.get(ID).pin());
    store.bytes++;
    assertClosedWithinASecond();
  }

  @Test
  void aPinEndsWhenTheDiskFills() {
    hasDiskSpace.set(false);
    assertClosedWithinASecond();
  }

  @Test
  void aPinEndsWithItsReplica() {
    rows.close();
    assertClosedWithinASecond();
  }

  private void assertClosedWithinASecond() {
    time.advance(Duration.ofSeconds(1));
    assertEquals(
        Failure.SNAPSHOT_EXPIRED,
        assertThrows(CapstanException.class, () -> table.get(ID)).failure());
    assertFalse(pin.retain());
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
