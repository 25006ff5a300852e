package io.capstan.version;

/**
 * A version, which orders the writes of one key.
 *
 * <p>The encoding is a kind byte (1 for {@link LogVersion}, 2 for {@link Stamp}) followed by the
 * fields in big-endian order. Within a kind, unsigned byte order equals version order. Users
 * compare versions for equality only.
 */
public sealed interface Version permits LogVersion, Stamp {
  /** Returns the encoding that {@link #parse} reads. */
  byte[] toBytes();

  /**
   * Parses the output of {@link #toBytes}.
   *
   * @throws IllegalArgumentException if the bytes are not exactly one version
   */
  static Version parse(byte[] bytes) {
    if (bytes.length == LogVersion.BYTES && bytes[0] == LogVersion.KIND) {
      return LogVersion.decode(bytes);
    }
    if (bytes.length == 1 + Stamp.BYTES && bytes[0] == Stamp.KIND) {
      return Stamp.decode(bytes);
    }
    String kind = bytes.length == 0 ? "no kind" : "kind " + bytes[0];
    throw new IllegalArgumentException(
        "not a version: "
            + bytes.length
            + " bytes of "
            + kind
            + "; pass a version exactly as it was returned");
  }
}
