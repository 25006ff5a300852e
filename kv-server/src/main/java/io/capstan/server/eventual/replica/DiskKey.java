package io.capstan.server.eventual.replica;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A storage key for hash maps. It is comparable, so that lookups stay fast if many keys have the
 * same hash code.
 */
final class DiskKey implements Comparable<DiskKey> {
  private final byte[] bytes;
  private final int hash;

  DiskKey(byte[] bytes) {
    this.bytes = bytes;
    this.hash = Arrays.hashCode(bytes);
  }

  byte[] bytes() {
    return bytes;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof DiskKey that && Arrays.equals(bytes, that.bytes);
  }

  @Override
  public int hashCode() {
    return hash;
  }

  @Override
  public int compareTo(DiskKey other) {
    return Arrays.compare(bytes, other.bytes);
  }
}
