package io.capstan.client.shell.local;

import io.capstan.client.shell.CommandFailed;
import io.capstan.util.Quantities;

/** A parser for the {@code --heap} option. */
final class LocalHeap {
  private static final long MEBIBYTES_MIN = 128;

  private LocalHeap() {}

  /** Returns the size in the syntax of {@code -Xmx}. */
  static String forJvm(String heap) {
    long size = mebibytes(heap);
    return size % 1024 == 0 ? size / 1024 + "g" : size + "m";
  }

  /** Returns the size in MiB. Throws a usage error if it is malformed or too small for a server. */
  static long mebibytes(String heap) {
    long size;
    try {
      size = Quantities.bytes(heap) >> 20;
    } catch (IllegalArgumentException e) {
      throw CommandFailed.usage(
          "--heap " + heap + " is not a size: " + e.getMessage(), "write for example 768m or 2g");
    }
    if (size < MEBIBYTES_MIN) {
      throw CommandFailed.usage(
          "--heap " + heap + " is not a size of at least " + MEBIBYTES_MIN + "m",
          "write for example 768m or 2g");
    }
    return size;
  }
}
