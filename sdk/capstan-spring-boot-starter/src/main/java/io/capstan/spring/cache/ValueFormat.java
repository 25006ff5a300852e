package io.capstan.spring.cache;

import io.capstan.Codec;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.support.NullValue;

/**
 * The stored form of a cached value: a format byte followed by the codec's bytes, or nothing for
 * null. An entry that cannot be decoded is a miss.
 */
record ValueFormat(Codec<Object> codec, Warnings warnings) {
  private static final byte FORMAT = 1;
  private static final int VALUE_BYTES_MAX = 1 << 20;

  byte[] encode(@Nullable Object value) {
    if (value == null) {
      return new byte[0];
    }
    byte[] bytes = codec.encode(value);
    return ByteBuffer.allocate(1 + bytes.length).put(FORMAT).put(bytes).array();
  }

  /** Returns null for a miss, and {@link NullValue} for a cached null. */
  @Nullable Object decode(Optional<byte[]> row) {
    byte[] bytes = row.orElse(null);
    if (bytes == null || bytes.length == 0) {
      return bytes == null ? null : NullValue.INSTANCE;
    }
    try {
      return bytes[0] == FORMAT ? codec.decode(Arrays.copyOfRange(bytes, 1, bytes.length)) : null;
    } catch (RuntimeException e) {
      warnings.once("treats an undecodable entry as a miss", e);
      return null;
    }
  }

  boolean fits(byte[] bytes) {
    if (bytes.length > VALUE_BYTES_MAX) {
      warnings.once("skips a value over 1 MiB", bytes.length + " bytes");
    }
    return bytes.length <= VALUE_BYTES_MAX;
  }
}
