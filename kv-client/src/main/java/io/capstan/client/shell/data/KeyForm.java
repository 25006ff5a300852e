package io.capstan.client.shell.data;

import io.capstan.client.shell.CommandFailed;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import picocli.CommandLine.Option;

/** The options that select how command-line keys are encoded: UTF-8 (default), hex or base64. */
public final class KeyForm {
  @Option(names = "--key-hex", description = "Keys are given in hexadecimal.")
  private boolean hex;

  @Option(names = "--key-base64", description = "Keys are given in base64.")
  private boolean base64;

  public byte[] bytes(String key) {
    return bytes(key, hex, base64);
  }

  /** Decodes a key as hex, as base64, or as UTF-8 if neither flag is set. */
  public static byte[] bytes(String key, boolean hex, boolean base64) {
    if (hex && base64) {
      throw CommandFailed.usage(
          "--key-hex and --key-base64 are mutually exclusive", "leave one of them out");
    }
    try {
      if (hex) {
        return HexFormat.of().parseHex(key);
      }
      return base64 ? Base64.getDecoder().decode(key) : key.getBytes(StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      throw CommandFailed.usage(
          "'" + key + "' is not " + (hex ? "hexadecimal" : "base64") + ": " + e.getMessage(),
          "keys that are text need no option");
    }
  }
}
