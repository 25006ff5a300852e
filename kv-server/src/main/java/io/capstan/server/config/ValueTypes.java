package io.capstan.server.config;

import io.capstan.util.Quantities;
import java.net.URI;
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
  private static final Map<String, Long> BYTES =
      Map.of("B", 1L, "KiB", 1L << 10, "MiB", 1L << 20, "GiB", 1L << 30, "TiB", 1L << 40);

  private static final Map<String, Long> MILLIS =
      Map.of("ms", 1L, "s", 1_000L, "min", 60_000L, "h", 3_600_000L);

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
        text -> inRange(Integer.parseInt(withoutSuffix(text, "%")), min, max).intValue());
  }

  static ValueType<Long> bytes(String min, String max) {
    long least = Quantities.parse(min, BYTES);
    long most = Quantities.parse(max, BYTES);
    return new ValueType<>(
        "number of bytes",
        "B, KiB, MiB, GiB or TiB, from " + min + " to " + max,
        text -> inRange(Quantities.parse(text, BYTES), least, most));
  }

  static ValueType<Duration> duration(String min, String max) {
    Duration least = Duration.ofMillis(Quantities.parse(min, MILLIS));
    Duration most = Duration.ofMillis(Quantities.parse(max, MILLIS));
    return new ValueType<>(
        "duration",
        "ms, s, min or h, from " + min + " to " + max,
        text -> inRange(Duration.ofMillis(Quantities.parse(text, MILLIS)), least, most));
  }

  static ValueType<Boolean> bool() {
    return new ValueType<>("boolean", "true or false", ValueTypes::parseBoolean);
  }

  /** Returns a type for an enum's constants, written in lowercase with dashes. */
  static <E extends Enum<E>> ValueType<E> oneOf(Class<E> constants) {
    List<E> all = List.of(constants.getEnumConstants());
    String allowed = all.stream().map(ValueTypes::spelled).collect(Collectors.joining(", "));
    return new ValueType<>(
        "choice",
        allowed,
        text ->
            all.stream()
                .filter(each -> spelled(each).equals(text))
                .findFirst()
                .orElseThrow(IllegalArgumentException::new));
  }

  /** Returns the type for names of nodes, zones and clusters. */
  static ValueType<String> name() {
    return new ValueType<>("name", "1 to 32 characters from a-z, 0-9 and -", ValueTypes::parseName);
  }

  static ValueType<String> host() {
    return new ValueType<>("host", "a host name or an IP address", ValueTypes::parseHost);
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
        "list of " + element.name() + "s",
        element.allowed() + ", separated by commas",
        text -> parseList(text, element));
  }

  private static <T> List<T> parseList(String text, ValueType<T> element) {
    if (text.isEmpty()) {
      return List.of();
    }
    return Arrays.stream(text.split(",", -1)).map(element::parse).toList();
  }

  private static String parseName(String text) {
    require(NAME.matcher(text).matches());
    return text;
  }

  private static String parseHost(String text) {
    require(!text.isEmpty() && text.chars().noneMatch(Character::isWhitespace));
    return text;
  }

  private static Path parsePath(String text) {
    require(!text.isEmpty());
    return Path.of(text);
  }

  private static URI parseUrl(String text) {
    URI url = URI.create(text);
    require("http".equals(url.getScheme()) || "https".equals(url.getScheme()));
    require(url.getHost() != null);
    return url;
  }

  private static boolean parseBoolean(String text) {
    require(text.equals("true") || text.equals("false"));
    return text.equals("true");
  }

  private static String withoutSuffix(String text, String suffix) {
    return text.endsWith(suffix) ? text.substring(0, text.length() - suffix.length()) : text;
  }

  private static String spelled(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static <C extends Comparable<C>> C inRange(C value, C min, C max) {
    require(value.compareTo(min) >= 0 && value.compareTo(max) <= 0);
    return value;
  }

  private static void require(boolean allowed) {
    if (!allowed) {
      throw new IllegalArgumentException();
    }
  }
}
