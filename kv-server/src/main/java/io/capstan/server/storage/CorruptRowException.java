package io.capstan.server.storage;

import java.util.HexFormat;
import java.util.regex.Pattern;

/** Thrown when a stored value differs from the value that was written under its key. */
public final class CorruptRowException extends RuntimeException {
  private static final int KEY_BYTES_SHOWN = 64;
  private static final Pattern KEY =
      Pattern.compile("value of key [0-9a-f]+(\\.{3} \\(\\d+ bytes\\))?");

  CorruptRowException(byte[] key, String expected, String found) {
    super("value of key " + show(key) + ": expected " + expected + ", found " + found);
  }

  CorruptRowException(byte[] key, String expected, Throwable cause) {
    super("value of key " + show(key) + ": expected " + expected + ", found " + cause, cause);
  }

  /** Removes the key from a text that may quote this exception, for readers without a role. */
  public static String withoutKey(String text) {
    return KEY.matcher(text).replaceAll("a stored value");
  }

  private static String show(byte[] key) {
    int shown = Math.min(key.length, KEY_BYTES_SHOWN);
    String hex = HexFormat.of().formatHex(key, 0, shown);
    return shown == key.length ? hex : hex + "... (" + key.length + " bytes)";
  }
}
