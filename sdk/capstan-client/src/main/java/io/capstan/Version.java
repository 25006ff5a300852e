package io.capstan;

import io.capstan.version.LogVersion;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * The version of a row. Every write of a key produces a higher version, even after the row was
 * deleted.
 *
 * @see Keyspace#replace
 */
public final class Version implements Comparable<Version> {
  private final byte[] bytes;
  private final boolean superseded;

  Version(byte[] bytes) {
    this(bytes, false);
  }

  Version(byte[] bytes, boolean superseded) {
    this.bytes = bytes;
    this.superseded = superseded;
  }

  /**
   * Parses the output of {@link #toString}.
   *
   * @throws IllegalArgumentException if {@code text} is not a valid version
   */
  public static Version parse(String text) {
    byte[] bytes = HexFormat.of().parseHex(text);
    io.capstan.version.Version.parse(bytes);
    return new Version(bytes);
  }

  /**
   * Returns true if the write that returned this version was discarded, because a responding
   * replica of an EVENTUAL keyspace already had a write with a later timestamp. False does not rule
   * out a later write on a replica that did not respond.
   *
   * <p>The flag is not part of {@link #equals} or {@link #toString}. It is false for a version that
   * was read or parsed.
   */
  public boolean superseded() {
    return superseded;
  }

  /**
   * Returns true for a row that a transaction read after writing it. Only the commit assigns its
   * version, so using this one as a number, in {@link #compareTo} or in a condition fails with
   * {@link IllegalStateException}.
   */
  public boolean isPending() {
    return bytes.length == 0;
  }

  private byte[] assigned() {
    if (isPending()) {
      throw new IllegalStateException(
          "a transaction's own write has no version yet; read the row after the commit");
    }
    return bytes;
  }

  /**
   * Returns this version as a fencing token, which increases with every write of the key. Pass it
   * to the resource that a lock protects, which should reject numbers lower than the highest it has
   * seen.
   *
   * @throws IllegalStateException if this version is from an EVENTUAL keyspace, which does not
   *     support locks
   */
  public long number() {
    if (io.capstan.version.Version.parse(assigned()) instanceof LogVersion version) {
      return version.number();
    }
    throw new IllegalStateException(
        "a version from an EVENTUAL keyspace cannot be used as a fencing token; keep locks in a"
            + " STRONG keyspace");
  }

  /**
   * Compares two versions of the same key, with the later one being greater. The order is
   * meaningless across keys.
   *
   * @throws IllegalArgumentException if one version is from a STRONG keyspace and the other from an
   *     EVENTUAL one
   */
  @Override
  public int compareTo(Version other) {
    if (assigned().length != other.assigned().length) {
      throw new IllegalArgumentException(this + " and " + other + " are from different keyspaces");
    }
    return Arrays.compareUnsigned(bytes, other.bytes);
  }

  byte[] toBytes() {
    return assigned().clone();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Version that && Arrays.equals(bytes, that.bytes);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(bytes);
  }

  /** Returns this version in hexadecimal, as the {@code kv} command prints it. */
  @Override
  public String toString() {
    return HexFormat.of().formatHex(bytes);
  }
}
