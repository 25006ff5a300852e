package io.capstan.server.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The keys of versions on disk: their bytes, and their order. */
class VersionKeyTest {
  private static final int KEYSPACE = 0xA0B0C0D0;

  /** User keys in ascending order. */
  private static final List<ByteString> KEYS =
      List.of(key(0), key(0, 0), key(0, 1), key(1), key('a'), key('a', 0), key('a', 1), key('b'));

  private static ByteString key(int... bytes) {
    ByteString.Output key = ByteString.newOutput();
    Arrays.stream(bytes).forEach(key::write);
    return key.toByteString();
  }

  private static VersionKey at(ByteString key, long millis) {
    return new VersionKey(KEYSPACE, key, new Stamp(HybridTime.ofMillis(millis), 2, 3, 4));
  }

  @Test
  void theKeyEncodingIsStable() {
    assertEquals(
        "32a0b0c0d00000"
            + "61000162"
            + "0000"
            + "0000000000010000"
            + "0000000000000002"
            + "0000000000000003"
            + "0000000000000004",
        HexFormat.of().formatHex(at(key('a', 0, 'b'), 1).toRowKey().toBytes()));
  }

  @Test
  void aKeyRoundTrips() {
    for (ByteString key : KEYS) {
      VersionKey version = at(key, 7);
      assertEquals(version, VersionKey.parse(RowKey.parse(version.toRowKey().toBytes())));
    }
    RowKey cut = VersionKey.allOf(KEYSPACE, key('a'));
    assertThrows(IllegalArgumentException.class, () -> VersionKey.parse(cut));
  }

  @Test
  void theOrderIsByKeyThenByVersion() {
    byte[] before = new byte[0];
    for (ByteString key : KEYS) {
      for (long millis : new long[] {1, 2, 1L << 40}) {
        byte[] now = at(key, millis).toRowKey().toBytes();
        assertTrue(Arrays.compareUnsigned(before, now) < 0, () -> "key " + key);
        before = now;
      }
    }
  }

  @Test
  void encodingPreservesKeyPrefixes() {
    for (ByteString prefix : KEYS) {
      for (ByteString key : KEYS) {
        ByteString version = at(key, 7).toRowKey().rest();
        assertEquals(
            key.startsWith(prefix),
            version.startsWith(VersionKey.prefix(KEYSPACE, prefix).rest()),
            () -> prefix + " of " + key);
        assertEquals(
            key.equals(prefix), version.startsWith(VersionKey.allOf(KEYSPACE, prefix).rest()));
      }
    }
  }
}
