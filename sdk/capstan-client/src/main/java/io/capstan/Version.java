package io.capstan;

import io.capstan.version.LogVersion;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * The version of a row. Each write of a key gives it a later one than it had, also after the row
 * was deleted.
 *
 * @see Keyspace#replace
 */
public final class Version implements Comparable<Version> {
  private final byte[] bytes;

  Version(byte[] bytes) {
    this.bytes = bytes;
  }

  /**
   * Reads what {@link #toString} gave.
   *
   * @throws IllegalArgumentException for any other text
   */
  public static Version parse(String text) {
    byte[] bytes = HexFormat.of().parseHex(text);
    io.capstan.version.Version.parse(bytes);
    return new Version(bytes);
  }

  /**
   * The version as a fencing number: later writes of the same key have higher ones. Hand it to what
   * a lock protects, and let that refuse a lower number than it has seen.
   *
   * @throws IllegalStateException in an EVENTUAL keyspace, which has no locks
   */
  public long number() {
    if (io.capstan.version.Version.parse(bytes) instanceof LogVersion version) {
      return version.number();
    }
    throw new IllegalStateException(
        "a version in an EVENTUAL keyspace is no fencing number; keep locks in a STRONG one");
  }

  /**
   * Which is later. Meaningful for versions of one key.
   *
   * @throws IllegalArgumentException for versions of a STRONG and an EVENTUAL keyspace
   */
  @Override
  public int compareTo(Version other) {
    if (bytes.length != other.bytes.length) {
      throw new IllegalArgumentException(this + " and " + other + " are not of one keyspace");
    }
    return Arrays.compareUnsigned(bytes, other.bytes);
  }

  byte[] toBytes() {
    return bytes.clone();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Version that && Arrays.equals(bytes, that.bytes);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(bytes);
  }

  /** As the {@code kv} command prints it. */
  @Override
  public String toString() {
    return HexFormat.of().formatHex(bytes);
  }
}
