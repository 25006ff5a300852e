package io.capstan.server.config;

import io.capstan.util.Quantities;
import io.capstan.util.SettingText;
import java.net.URI;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Factories for the types of settings. All bounds are inclusive. */
final class ValueTypes {
  static final String UNENCODABLE_PATH =
      "the locale cannot encode this file name; set LC_ALL=C.UTF-8";

  private static final Pattern NAME = Pattern.compile("[a-z0-9-]{1,32}");

  private ValueTypes() {}

  static ValueType<Integer> integer(int min, int max) {
    return new ValueType<>(
        "whole number",
        min + " to " + max,
        text -> inRange(Integer.parseInt(text), min, max).intValue());
  }

  /** Returns a percentage type, whose percent sign is optional. */
  static ValueType<Integer> percent(int min, int max) {
    return new ValueType<>(
        "percentage",
        min + "% to " + max + "%",
        text ->
            inRange(Integer.parseInt(SettingText.trim(withoutSuffix(text, "%"))), min, max)
                .intValue());
  }

  static ValueType<Long> bytes(String min, String max) {
    long least = Quantities.bytes(min);
    long most = Quantities.bytes(max);
    return new ValueType<>(
        "number of bytes",
        "B, KiB, MiB, GiB or TiB, from " + min + " to " + max,
        text -> inRange(Quantities.bytes(text), least, most));
  }

  static ValueType<Duration> duration(String min, String max) {
    Duration least = Quantities.duration(min);
    Duration most = Quantities.duration(max);
    return new ValueType<>(
        "duration",
        "ms, s, min, h or d, from " + min + " to " + max,
        text -> inRange(Quantities.duration(text), least, most));
  }

  /** Adds the value {@code auto}, which parses as empty and leaves the choice to the node. */
  static <T> ValueType<Optional<T>> orAuto(ValueType<T> type) {
    return new ValueType<>(
        type.name(),
        type.allowed() + ", or auto",
        text ->
            text.equalsIgnoreCase("auto")
                ? Optional.empty()
                : Optional.of(type.parser().apply(text)));
  }

  static ValueType<Boolean> bool() {
    return new ValueType<>("boolean", "true or false", ValueTypes::parseBoolean);
  }

  /** Returns a type for an enum's constants, in any letter case and with dashes or underscores. */
  static <E extends Enum<E>> ValueType<E> oneOf(Class<E> constants) {
    List<E> all = List.of(constants.getEnumConstants());
    String allowed = all.stream().map(ValueTypes::spelled).collect(Collectors.joining(", "));
    return new ValueType<>(
        "choice",
        allowed,
        text ->
            all.stream()
                .filter(each -> spelled(each).equalsIgnoreCase(text.replace('_', '-')))
                .findFirst()
                .orElseThrow(IllegalArgumentException::new));
  }

  static ValueType<String> nameOrEmpty() {
    return new ValueType<>(
        "name",
        "up to 32 characters from a-z, 0-9 and -",
        text -> text.isEmpty() ? text : parseName(text));
  }

  /** Returns the type for names of nodes, zones and clusters. */
  static ValueType<String> name() {
    return new ValueType<>("name", "1 to 32 characters from a-z, 0-9 and -", ValueTypes::parseName);
  }

  static ValueType<String> host() {
    return new ValueType<>("host", "a host name or an IP address", ValueTypes::parseHost);
  }

  static ValueType<String> hostPattern() {
    return new ValueType<>(
        "name",
        "a host name without scheme or port, *.DOMAIN, or *",
        text -> {
          require(text.matches("\\*|(\\*\\.)?\\w[\\w.-]*"));
          return withoutSuffix(text, ".");
        });
  }

  static ValueType<Optional<String>> optionalHost() {
    return new ValueType<>(
        "host",
        "a host name or an IP address, or nothing",
        text -> text.isEmpty() ? Optional.empty() : Optional.of(parseHost(text)));
  }

  static ValueType<Path> path() {
    return new ValueType<>("path", "a path in the file system", ValueTypes::parsePath);
  }

  static ValueType<Optional<Path>> optionalPath() {
    return new ValueType<>(
        "path",
        "a path in the file system, or nothing",
        text -> text.isEmpty() ? Optional.empty() : Optional.of(parsePath(text)));
  }

  static ValueType<Optional<URI>> optionalUrl() {
    return new ValueType<>(
        "URL",
        "a URL that begins with http:// or https://, or nothing",
        text -> text.isEmpty() ? Optional.empty() : Optional.of(parseUrl(text)));
  }

  static ValueType<HostPort> hostPort() {
    return new ValueType<>("address", "host:port with a port of 1 to 65535", HostPort::parse);
  }

  static ValueType<Optional<HostPort>> optionalHostPort() {
    return new ValueType<>(
        "address",
        "host:port with a port of 1 to 65535, or nothing",
        text -> text.isEmpty() ? Optional.empty() : Optional.of(HostPort.parse(text)));
  }

  static ValueType<InitialNode> initialNode() {
    return new ValueType<>("node", "id=host:port", InitialNode::parse);
  }

  /** Returns the type for a {@code keyspace=number} pair. */
  static ValueType<Map.Entry<String, Integer>> quota(int max) {
    return new ValueType<>(
        "quota",
        "keyspace=number, from 1 to " + max,
        text -> {
          String[] parts = text.split("=", -1);
          require(parts.length == 2 && !parts[0].isBlank());
          return Map.entry(parts[0].strip(), integer(1, max).parse(parts[1].strip()));
        });
  }

  static ValueType<Fault> fault() {
    return new ValueType<>("fault", "name or name=argument", Fault::parse);
  }

  /** Returns a comma-separated list type. Empty text is an empty list. */
  static <T> ValueType<List<T>> listOf(ValueType<T> element) {
    return new ValueType<>(
        "list of " + element.name() + (element.name().endsWith("s") ? "es" : "s"),
        element.allowed() + ", separated by commas",
        text -> parseList(text, element));
  }

  private static <T> List<T> parseList(String text, ValueType<T> element) {
    if (text.isEmpty()) {
      return List.of();
    }
    return Arrays.stream(text.split(",", -1)).map(SettingText::trim).map(element.parser()).toList();
  }

  private static String parseName(String text) {
    if (!text.equals(text.toLowerCase(Locale.ROOT))) {
      throw new IllegalArgumentException("it has uppercase letters");
    }
    require(NAME.matcher(text).matches());
    return text;
  }

  private static String parseHost(String text) {
    require(!text.isEmpty() && text.chars().noneMatch(Character::isWhitespace));
    return text;
  }

  private static Path parsePath(String text) {
    require(!text.isEmpty());
    try {
      return Path.of(text);
    } catch (InvalidPathException e) {
      throw new IllegalArgumentException(UNENCODABLE_PATH, e);
    }
  }

  private static URI parseUrl(String text) {
    URI url = URI.create(text);
    require("http".equals(url.getScheme()) || "https".equals(url.getScheme()));
    require(url.getHost() != null);
    return url;
  }

  private static boolean parseBoolean(String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "true", "yes", "on", "1" -> true;
      case "false", "no", "off", "0" -> false;
      default -> throw new IllegalArgumentException();
    };
  }

  private static String withoutSuffix(String text, String suffix) {
    return text.endsWith(suffix) ? text.substring(0, text.length() - suffix.length()) : text;
  }

  static String spelled(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static <C extends Comparable<C>> C inRange(C value, C min, C max) {
    if (value.compareTo(min) < 0 || value.compareTo(max) > 0) {
      throw new ValueType.OutOfRange();
    }
    return value;
  }

  private static void require(boolean allowed) {
    if (!allowed) {
      throw new IllegalArgumentException();
    }
  }
}
