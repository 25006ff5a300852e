package io.capstan.client;

import com.google.protobuf.ByteString;

/** The condition of a compare-and-set. */
public sealed interface Expected {
  /** The row does not exist. */
  record Absent() implements Expected {}

  /** The row exists and has exactly this version. */
  record Version(ByteString version) implements Expected {}

  /** The row exists, with any version. */
  record Present() implements Expected {}

  /** The row exists and has exactly this value. */
  record Value(ByteString value) implements Expected {}

  static Expected absent() {
    return new Absent();
  }

  /** Returns the condition that the row exists, with any version. */
  static Expected present() {
    return new Present();
  }

  /** Returns the condition that the row has exactly this value. The array is copied. */
  static Expected value(byte[] value) {
    return new Value(ByteString.copyFrom(value));
  }

  /**
   * Returns the condition that the row has exactly this version.
   *
   * @param version a version returned by a read or write; the array is copied
   */
  static Expected version(byte[] version) {
    return new Version(ByteString.copyFrom(version));
  }
}
