package io.capstan.server.frontend.rest.call;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.util.Quantities;
import io.capstan.version.Version;
import java.math.BigInteger;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** The text forms of the API's scalar values. Parsers throw INVALID_ARGUMENT, naming the input. */
public final class Scalars {
  private static final Pattern INTEGER = Pattern.compile("[-+]?[0-9]{1,30}");
  private static final int QUOTED_MAX = 80;

  private Scalars() {}

  public static long integer(String name, String text, long min, long max) {
    if (INTEGER.matcher(text).matches()) {
      BigInteger number = new BigInteger(text);
      if (number.bitLength() < Long.SIZE
          && number.longValue() >= min
          && number.longValue() <= max) {
        return number.longValue();
      }
    }
    throw invalid(name, text, "expected an integer from " + min + " to " + max);
  }

  /** Parses a positive duration into milliseconds. */
  public static long millis(String name, String text, long max) {
    long millis;
    try {
      millis = Quantities.duration(text).toMillis();
    } catch (IllegalArgumentException e) {
      throw invalid(name, text, "expected whole milliseconds with a unit, such as 500ms or 30s");
    }
    if (millis < 1 || millis > max) {
      throw invalid(name, text, "it must be from 1ms to " + max + "ms, or be omitted");
    }
    return millis;
  }

  /** Returns the protocol constant that the text names, ignoring case. */
  public static <E extends Enum<E>> E choice(String name, String text, Set<E> choices) {
    return choices.stream()
        .filter(
            choice -> Json.word(choice).replace('_', '-').equalsIgnoreCase(text.replace('_', '-')))
        .findFirst()
        .orElseThrow(() ->
            invalid(name, text, "expected one of " + choices.stream().map(Json::word).toList()));
  }

  public static ByteString base64(String name, String text) {
    return decodeBase64(text).orElseThrow(() -> invalid(name, text, "expected Base64"));
  }

  /** Decodes either Base64 alphabet, with or without padding. */
  public static Optional<ByteString> decodeBase64(String text) {
    try {
      return Optional.of(
          ByteString.copyFrom(
              Base64.getDecoder().decode(text.replace('-', '+').replace('_', '/'))));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** Encodes opaque bytes so that they need no escaping in a URL or a header. */
  public static String token(ByteString bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toByteArray());
  }

  public static String hex(ByteString version) {
    return HexFormat.of().formatHex(version.toByteArray());
  }

  /** Parses a version, or returns empty if no row could have it. */
  public static Optional<ByteString> version(String text) {
    try {
      return Optional.of(
          ByteString.copyFrom(Version.parse(HexFormat.of().parseHex(text)).toBytes()));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** Returns true if the text has no encoding in UTF-8. */
  public static boolean hasUnpairedSurrogate(String text) {
    return text.codePoints().anyMatch(c -> Character.getType(c) == Character.SURROGATE);
  }

  public static String unquoted(String text) {
    boolean quoted = text.length() > 1 && text.startsWith("\"") && text.endsWith("\"");
    return quoted ? text.substring(1, text.length() - 1) : text;
  }

  /** Quotes input for an error message, and shortens it if necessary. */
  public static String quoted(String text) {
    return "'" + (text.length() > QUOTED_MAX ? text.substring(0, QUOTED_MAX) + "..." : text) + "'";
  }

  public static CapstanException invalid(String name, String text, String advice) {
    return Errors.invalid(name + " cannot be " + quoted(text) + "; " + advice);
  }
}
