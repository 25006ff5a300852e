package io.capstan.client;

import io.capstan.util.SettingText;
import io.capstan.util.Spelling;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A parser of seed addresses, whose errors name the mistake. */
final class SeedText {
  /** Matches {@code host:port}, with an IPv6 address in brackets. */
  private static final Pattern HOST_PORT =
      Pattern.compile(
          "(\\[[0-9A-Fa-f:.%]+]|[^\\s:/\\[\\]]+):"
              + "(6553[0-5]|655[0-2]\\d|65[0-4]\\d{2}|6[0-4]\\d{3}|[1-5]\\d{4}|[1-9]\\d{0,3})");

  /** The explanations by a pattern of the whole malformed address. The first match wins. */
  private static final List<Map.Entry<String, String>> MISTAKES =
      List.of(
          Map.entry("", "it is empty; check the variable that supplies it, and the commas"),
          Map.entry(".*\\$.*", "a variable in it was not replaced"),
          Map.entry(".*[\"'].*", "remove the quotes"),
          Map.entry(".*/.*", "a seed is not a URL, so leave out the scheme and the path"),
          Map.entry(".*[\\s;].*", "separate seeds with commas"),
          Map.entry("[^:]*:?|\\[[0-9A-Fa-f:.%]+]:?", "the port is missing"),
          Map.entry("[^\\[]*:.*:.*", "put an IPv6 address in brackets"));

  private SeedText() {}

  /**
   * Splits a comma-separated list, and removes whitespace and invisible characters around each
   * address.
   *
   * @throws IllegalArgumentException if an address is not {@code host:port}
   */
  static Stream<String> parse(String listed) {
    Objects.requireNonNull(listed, "a seed is null; check the variable that supplies it");
    return Stream.of(listed.split(",", -1)).map(SettingText::trim).map(SeedText::requireHostPort);
  }

  private static String requireHostPort(String text) {
    if (HOST_PORT.matcher(text).matches()) {
      return text;
    }
    String mistake =
        MISTAKES.stream()
            .filter(each -> Pattern.compile(each.getKey(), Pattern.DOTALL).matcher(text).matches())
            .map(each -> ": " + each.getValue())
            .findFirst()
            .orElse("");
    throw new IllegalArgumentException(
        "'%s' is not host:port with a port from 1 to 65535, such as 127.0.0.1:7400%s"
            .formatted(Spelling.visible(text), mistake));
  }
}
