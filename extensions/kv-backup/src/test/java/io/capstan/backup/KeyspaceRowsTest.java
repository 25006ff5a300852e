package io.capstan.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import io.capstan.backup.KeyspaceRows.Source;
import io.capstan.server.core.Row;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.ShardKeys;
import io.capstan.v1.Keyspace;
import io.capstan.version.HybridTime;
import io.capstan.version.LogVersion;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class KeyspaceRowsTest {
  private static final int KEYSPACE = 7;
  private static final long NOW = 1_000_000;
  private static final InstantSource CLOCK = InstantSource.fixed(Instant.ofEpochMilli(NOW));

  private final MemoryRowStore first = new MemoryRowStore();
  private final MemoryRowStore second = new MemoryRowStore();

  @Test
  void theLatestWriteWinsWhenReplicasDiffer() {
    put(first, 0, "a", Row.of(stamp(1), text("old")));
    put(second, 0, "a", Row.of(stamp(2), text("new")));
    put(first, 0, "b", Row.of(stamp(3), text("only here")));
    put(second, 3, "c", Row.of(stamp(1), text("only there")));

    assertEquals(
        List.of("a=new", "b=only here", "c=only there"),
        all(rows(source(first, 0, 3), source(second, 0, 3))));
  }

  @Test
  void aLaterTombstoneHidesARow() {
    put(first, 0, "a", Row.of(stamp(1), text("there")));
    put(second, 0, "a", Row.tombstone(stamp(2)));

    assertEquals(List.of(), all(rows(source(first, 0), source(second, 0))));
  }

  @Test
  void expiredRowsAreSkippedAndOthersKeepTheirExpiry() {
    put(first, 0, "gone", new Row(0, NOW, new LogVersion(1, 0), text("x")));
    put(first, 0, "soon", new Row(0, NOW + 1, new LogVersion(1, 1), text("x")));
    KeyspaceRows rows = rows(source(first, 0));

    Optional<Instant> expiry = Objects.requireNonNull(rows.next()).expiresAt();
    assertEquals(Optional.of(Instant.ofEpochMilli(NOW + 1)), expiry);
    assertNull(rows.next());
    assertEquals(1, rows.expired());
  }

  @Test
  void onlyTheBackedUpShardsOfAStoreAreRead() {
    put(first, 0, "a", Row.of(new LogVersion(1, 0), text("x")));
    put(first, 1, "b", Row.of(new LogVersion(1, 0), text("behind the others")));

    assertEquals(List.of("a=x"), all(rows(source(first, 0))));
  }

  private static KeyspaceRows rows(Source... sources) {
    return new KeyspaceRows(
        Keyspace.newBuilder().setIncarnation(KEYSPACE).build(), List.of(sources), CLOCK, true);
  }

  private static Source source(MemoryRowStore store, Integer... parts) {
    return new Source(store.snapshot(), List.of(parts));
  }

  private static List<String> all(KeyspaceRows rows) {
    List<String> all = new ArrayList<>();
    for (var row = rows.next(); row != null; row = rows.next()) {
      all.add(new String(row.key(), UTF_8) + "=" + new String(row.value(), UTF_8));
    }
    return all;
  }

  private static void put(MemoryRowStore store, int part, String key, Row row) {
    byte[] diskKey = new ShardKeys(part).row(KEYSPACE, text(key)).toBytes();
    store.write(new Batch().put(diskKey, RowCodec.encode(diskKey, row)));
  }

  private static Version stamp(long millis) {
    return new Stamp(HybridTime.ofMillis(millis), 1, 2, 3);
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
