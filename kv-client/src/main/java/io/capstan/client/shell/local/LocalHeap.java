package io.capstan.client.shell.local;

import io.capstan.client.shell.CommandFailed;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A parser for the {@code --heap} option. */
final class LocalHeap {
  private static final Pattern FORM = Pattern.compile("(\\d{1,6})([mg])");
  private static final long MEBIBYTES_MIN = 128;

  private LocalHeap() {}

  /** Returns the size in MiB. Throws a usage error if it is malformed or too small for a server. */
  static long mebibytes(String heap) {
    Matcher matcher = FORM.matcher(heap);
    long size = 0;
    if (matcher.matches()) {
      size = Long.parseLong(matcher.group(1)) * (matcher.group(2).equals("g") ? 1024 : 1);
    }
    if (size < MEBIBYTES_MIN) {
      throw CommandFailed.usage(
          "--heap " + heap + " is not a size of at least " + MEBIBYTES_MIN + "m",
          "write for example 768m or 2g");
    }
    return size;
  }
}
