package io.capstan.ycsb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.Codec;
import org.junit.jupiter.api.Test;

final class CapstanDbTest {
  @Test
  void keysAreWrittenAsUtf8ButAnyStoredKeyIsDecoded() {
    assertArrayEquals(Codec.utf8().encode("usér"), CapstanDb.KEYS.encode("usér"));
    assertEquals("a\uFFFD", CapstanDb.KEYS.decode(new byte[] {'a', (byte) 0xFF}));
  }
}
