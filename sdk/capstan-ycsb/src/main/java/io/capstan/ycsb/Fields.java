package io.capstan.ycsb;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The encoding of a YCSB record as one value: length-prefixed field names and values. */
final class Fields {
  private Fields() {}

  static byte[] encode(Map<String, byte[]> fields) {
    List<byte[]> parts = new ArrayList<>();
    fields.forEach((name, value) -> {
      parts.add(name.getBytes(UTF_8));
      parts.add(value);
    });
    ByteBuffer out =
        ByteBuffer.allocate(
            parts.stream().mapToInt(lengthPrefixed -> Integer.BYTES + lengthPrefixed.length).sum());
    parts.forEach(lengthPrefixed -> out.putInt(lengthPrefixed.length).put(lengthPrefixed));
    return out.array();
  }

  /**
   * Decodes the output of {@link #encode}.
   *
   * @throws IllegalArgumentException if the value is not in that format
   */
  static Map<String, byte[]> decode(byte[] value) {
    Map<String, byte[]> fields = new HashMap<>();
    for (ByteBuffer in = ByteBuffer.wrap(value); in.hasRemaining(); ) {
      fields.put(new String(lengthPrefixed(in), UTF_8), lengthPrefixed(in));
    }
    return fields;
  }

  /** Returns an encoded record with some of its fields replaced or added. */
  static byte[] with(byte[] value, Map<String, byte[]> changes) {
    Map<String, byte[]> fields = decode(value);
    fields.putAll(changes);
    return encode(fields);
  }

  private static byte[] lengthPrefixed(ByteBuffer in) {
    int length = in.remaining() < Integer.BYTES ? -1 : in.getInt();
    if (length < 0 || length > in.remaining()) {
      throw new IllegalArgumentException("the row is not a YCSB record; use a dedicated keyspace");
    }
    byte[] lengthPrefixed = new byte[length];
    in.get(lengthPrefixed);
    return lengthPrefixed;
  }
}
