package io.capstan.client;

import io.capstan.client.util.Printed;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;

/**
 * A row's value, version and expiration time. Equality compares the contents of the arrays.
 *
 * @param bytes the value, which belongs to the caller and is not copied
 * @param version an opaque version, unique among the writes of the key
 * @param expiresAt when the row expires, to the millisecond, or empty if it has no TTL. In a STRONG
 *     keyspace, the clocks of the shard's leaders decide.
 */
@SuppressWarnings("ArrayRecordComponent") // equals compares array contents
public record Value(byte[] bytes, byte[] version, Optional<Instant> expiresAt) {
  @Override
  public boolean equals(Object other) {
    return other instanceof Value that
        && Arrays.equals(bytes, that.bytes)
        && Arrays.equals(version, that.version)
        && expiresAt.equals(that.expiresAt);
  }

  @Override
  public int hashCode() {
    return 31 * (31 * Arrays.hashCode(bytes) + Arrays.hashCode(version)) + expiresAt.hashCode();
  }

  @Override
  public String toString() {
    return "Value[%s, version %s%s]"
        .formatted(
            Printed.bytes(bytes),
            Printed.hex(version),
            expiresAt.map(expiry -> ", until " + expiry).orElse(""));
  }
}
