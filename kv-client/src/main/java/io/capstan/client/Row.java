package io.capstan.client;

import io.capstan.client.util.Printed;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;

/**
 * A row returned by a scan. Equality compares the contents of the arrays, which belong to the
 * caller and are not copied.
 *
 * @param key the row's key
 * @param value the row's value; empty if {@link ScanRange#keysOnly()} is set
 * @param version the row's opaque version
 * @param expiresAt when the row expires, or empty if it has no TTL
 */
@SuppressWarnings("ArrayRecordComponent") // equals compares array contents
public record Row(byte[] key, byte[] value, byte[] version, Optional<Instant> expiresAt) {
  /** Creates a row that does not expire. */
  public Row(byte[] key, byte[] value, byte[] version) {
    this(key, value, version, Optional.empty());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Row that
        && Arrays.equals(key, that.key)
        && Arrays.equals(value, that.value)
        && Arrays.equals(version, that.version)
        && expiresAt.equals(that.expiresAt);
  }

  @Override
  public int hashCode() {
    return 31 * (31 * Arrays.hashCode(key) + Arrays.hashCode(value)) + Arrays.hashCode(version);
  }

  @Override
  public String toString() {
    return "Row[%s, %s, version %s]"
        .formatted(Printed.bytes(key), Printed.bytes(value), Printed.hex(version));
  }
}
