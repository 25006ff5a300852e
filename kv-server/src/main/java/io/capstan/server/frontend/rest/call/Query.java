package io.capstan.server.frontend.rest.call;

import com.google.protobuf.ByteString;
import io.capstan.server.frontend.http.PercentEncoding;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The parameters of a request, in form encoding.
 *
 * @param values each parameter's bytes, or empty if it has no equals sign. A key has its plain
 *     name, whatever its form
 * @param given the names under which the parameters were given
 */
public record Query(Map<String, Optional<ByteString>> values, Set<String> given) {
  /** The parameters that hold a key, and therefore have several {@link #forms}. */
  static final List<String> KEYS = List.of("key", "prefix", "start", "end", "tag");

  private static final String TUPLE = "_tuple";
  private static final String BASE64 = "_base64";

  /** Returns the names under which a parameter can be given. */
  public static List<String> forms(String name) {
    return KEYS.contains(name) ? List.of(name, name + TUPLE, name + BASE64) : List.of(name);
  }

  /** Parses a query. Throws INVALID_ARGUMENT for an unknown or repeated parameter. */
  public static Query parse(String query, List<String> allowed) {
    Query parsed = new Query(new HashMap<>(), new HashSet<>());
    for (String parameter : query.split("&", -1)) {
      if (parameter.isEmpty()) {
        continue;
      }
      String[] parts = parameter.split("=", 2);
      String name = decode(parts[0]).toStringUtf8();
      if (!allowed.contains(name)) {
        throw Errors.invalid(
            Errors.unknown("parameter", name, allowed).error().getMessage()
                + ". Within a key, write & as %26 and ? as %3F");
      }
      parsed.add(name, parts.length == 1 ? Optional.empty() : Optional.of(parts[1]));
    }
    return parsed;
  }

  private void add(String form, Optional<String> raw) {
    String name = form.replace(TUPLE, "").replace(BASE64, "");
    Errors.require(!values.containsKey(name), "the parameter " + name + " appears twice");
    values.put(name, raw.map(text -> value(form, text)));
    given.add(form);
  }

  private static ByteString value(String form, String raw) {
    if (form.endsWith(TUPLE)) {
      // A form encoder writes + for a space, but it also encodes the bracket.
      Errors.require(
          !(raw.startsWith("[") && raw.contains("+")),
          form + " has an ambiguous +; write a plus sign as %2B, and a space as %20");
      return TupleParser.parse(form, decode(raw));
    }
    return form.endsWith(BASE64) ? Scalars.base64(form, decode(raw).toStringUtf8()) : decode(raw);
  }

  static ByteString decode(String raw) {
    return PercentEncoding.decode(raw.replace('+', ' '));
  }

  /** Returns true if a key was given as text, the only form that a URL can cut unnoticed. */
  public boolean isText(String name) {
    return given.contains(name);
  }

  public boolean isTuple(String name) {
    return given.contains(name + TUPLE);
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
