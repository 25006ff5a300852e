package io.capstan.server.frontend.rest.call;

import com.google.protobuf.ByteString;
import io.capstan.server.frontend.http.PercentEncoding;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The parameters of a request, in form encoding.
 *
 * @param values each parameter's bytes, or empty if it has no equals sign
 */
public record Query(Map<String, Optional<ByteString>> values) {
  /** Parses a query. Throws INVALID_ARGUMENT for an unknown or repeated parameter. */
  public static Query parse(String query, List<String> allowed) {
    Map<String, Optional<ByteString>> values = new HashMap<>();
    for (String parameter : query.replace('+', ' ').split("&", -1)) {
      if (parameter.isEmpty()) {
        continue;
      }
      String[] parts = parameter.split("=", 2);
      String name = PercentEncoding.decode(parts[0]).toStringUtf8();
      if (!allowed.contains(name)) {
        throw Errors.unknown("parameter", name, allowed);
      }
      Errors.require(!values.containsKey(name), "the parameter " + name + " appears twice");
      values.put(
          name,
          parts.length == 1 ? Optional.empty() : Optional.of(PercentEncoding.decode(parts[1])));
    }
    return new Query(values);
  }

  public boolean has(String name) {
    return values.containsKey(name);
  }

  /** Returns a parameter's bytes, which are empty if it is absent. */
  public ByteString bytes(String name) {
    return values
        .getOrDefault(name, Optional.of(ByteString.EMPTY))
        .orElseThrow(() -> Errors.invalid("the parameter " + name + " has no value"));
  }

  public String text(String name) {
    return bytes(name).toStringUtf8();
  }

  public long integer(String name, long min, long max, long absent) {
    // An unescaped plus sign arrives as a space.
    return has(name) ? Scalars.integer(name, text(name).strip(), min, max) : absent;
  }

  /** Returns a duration in milliseconds, or 0 if the parameter is absent. */
  public long millis(String name, long max) {
    if (has(name) && values.getOrDefault(name, Optional.empty()).isEmpty()) {
      throw Errors.invalid(
          "the parameter %s has no value; give a duration, as in %s=30s".formatted(name, name));
    }
    return has(name) ? Scalars.millis(name, text(name), max) : 0;
  }

  /** Returns a Boolean parameter. Its name alone means true. */
  public boolean flag(String name) {
    if (values.getOrDefault(name, Optional.empty()).isEmpty()) {
      return has(name);
    }
    return switch (text(name).toLowerCase(Locale.ROOT)) {
      case "true", "1" -> true;
      case "false", "0" -> false;
      default -> throw Scalars.invalid(name, text(name), "expected true or false");
    };
  }

  /** Returns the protocol constant that a parameter names, ignoring case. */
  public <E extends Enum<E>> E choice(String name, Set<E> choices, E absent) {
    return has(name) ? Scalars.choice(name, text(name), choices) : absent;
  }
}
