package io.capstan.client.shell.bulk.input;

import io.capstan.client.shell.CommandFailed;
import java.nio.charset.Charset;
import java.nio.charset.IllegalCharsetNameException;
import java.nio.charset.StandardCharsets;
import java.nio.charset.UnsupportedCharsetException;
import org.jspecify.annotations.Nullable;

/**
 * The character encoding of an input file.
 *
 * @param charset the charset, or null to load the bytes unchanged
 * @param markBytes the length of the file's byte-order mark (BOM)
 */
public record Encoding(@Nullable Charset charset, int markBytes) {
  public static final Encoding UTF_8 = new Encoding(StandardCharsets.UTF_8, 0);
  public static final Encoding BYTES = new Encoding(null, 0);

  /** Returns the encoding with the given charset name, or {@link #BYTES} for {@code bytes}. */
  public static Encoding named(String name) {
    if (name.equals("bytes")) {
      return BYTES;
    }
    try {
      return new Encoding(Charset.forName(name), 0);
    } catch (IllegalCharsetNameException | UnsupportedCharsetException e) {
      throw CommandFailed.usage(
          "the encoding '" + name + "' is not known",
          "give for example utf-8, windows-1252, iso-8859-1, utf-16le or bytes");
    }
  }

  /** Detects the encoding from a BOM or the zero bytes typical of UTF-16. Defaults to UTF-8. */
  public static Encoding of(byte[] head) {
    if (beginsWith(head, 0xef, 0xbb, 0xbf)) {
      return new Encoding(StandardCharsets.UTF_8, 3);
    }
    if (beginsWith(head, 0xff, 0xfe, 0, 0)) {
      return new Encoding(Charset.forName("UTF-32LE"), 4);
    }
    if (beginsWith(head, 0, 0, 0xfe, 0xff)) {
      return new Encoding(Charset.forName("UTF-32BE"), 4);
    }
    if (beginsWith(head, 0xff, 0xfe)) {
      return new Encoding(StandardCharsets.UTF_16LE, 2);
    }
    if (beginsWith(head, 0xfe, 0xff)) {
      return new Encoding(StandardCharsets.UTF_16BE, 2);
    }
    if (isUtf16(head, 0)) {
      return new Encoding(StandardCharsets.UTF_16LE, 0);
    }
    return isUtf16(head, 1) ? new Encoding(StandardCharsets.UTF_16BE, 0) : UTF_8;
  }

  /**
   * Returns true if the bytes look like UTF-16, judging by ASCII characters and line feeds that are
   * paired with a zero byte.
   *
   * @param low the index of the low byte in each pair: 0 or 1
   */
  private static boolean isUtf16(byte[] head, int low) {
    int zeros = 0;
    int feeds = 0;
    for (int i = 0; i + 1 < head.length; i += 2) {
      if (head[i + low] == 0) {
        return false;
      }
      boolean ascii = head[i + 1 - low] == 0;
      zeros += ascii ? 1 : 0;
      feeds += ascii && head[i + low] == '\n' ? 1 : 0;
    }
    return zeros > head.length / 4 || (feeds > 0 && zeros > 2 * feeds);
  }

  /** Returns this encoding with the detected BOM and byte order, if they are compatible with it. */
  Encoding withMarkOf(byte[] head) {
    Encoding found = of(head);
    if (charset == null || found.charset == null) {
      return this;
    }
    // Java assumes big-endian for UTF-16 without a BOM, but Windows writes little-endian.
    return found.charset.name().startsWith(charset.name()) ? found : this;
  }

  private static boolean beginsWith(byte[] head, int... mark) {
    for (int i = 0; i < mark.length; i++) {
      if (i >= head.length || (head[i] & 0xff) != mark[i]) {
        return false;
      }
    }
    return true;
  }

  boolean isUtf8() {
    return StandardCharsets.UTF_8.equals(charset);
  }
}
