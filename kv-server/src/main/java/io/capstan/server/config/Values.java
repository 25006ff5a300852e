package io.capstan.server.config;

import static java.util.Objects.requireNonNull;

import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The parsed values of all settings on this node. Immutable.
 *
 * <p>Construction validates each value and each relation. The error for an invalid value names its
 * source, because an operator has three places to look.
 */
public final class Values {
  /** The text to parse, and the flag, variable, or file and line that supplied it. */
  public record Given(String text, String origin) {}

  private record Parsed(Given given, Object value) {}

  private final Map<Setting<?>, Parsed> parsed = new LinkedHashMap<>();

  private Values(Map<String, Given> given) {
    Settings.all()
        .forEach(setting -> parsed.put(setting, parse(setting, given.get(setting.key()))));
  }

  /**
   * Parses and validates the given values, using defaults for the other settings.
   *
   * @param given the values by key; all keys must be known
   * @throws ConfigException if a value is invalid, a relation is violated, or a required setting is
   *     missing
   */
  static Values of(Map<String, Given> given) {
    Values values = new Values(given);
    Settings.relations()
        .flatMap(relation -> relation.violation(values).stream())
        .findFirst()
        .ifPresent(violation -> {
          throw new ConfigException(violation);
        });
    return values;
  }

  // The cast is safe: each value was parsed by its own setting's type.
  @SuppressWarnings("unchecked")
  public <T> T get(Setting<T> setting) {
    return (T) found(setting).value();
  }

  /** Returns a size. A default is lowered to a part of the heap, but not below {@code min}. */
  long scaledToHeap(Setting<Long> setting, int heapPart, long min) {
    long fitting = Math.max(min, Runtime.getRuntime().maxMemory() / heapPart);
    return found(setting).given().equals(defaultOf(setting))
        ? Math.min(get(setting), fitting)
        : get(setting);
  }

  /** Returns a setting's value as it was written. */
  String text(Setting<?> setting) {
    return found(setting).given().text();
  }

  String origin(Setting<?> setting) {
    return found(setting).given().origin();
  }

  /** Returns a value in the form that operators see, with its secrets masked. */
  String canonical(Setting<?> setting) {
    return canonical(get(setting), text(setting));
  }

  /** Formats a value, or returns its written form if that leaves no room for interpretation. */
  static String canonical(Object value, String written) {
    if (value instanceof Optional<?> optional) {
      return optional.map(present -> canonical(present, written)).orElse(written.strip());
    }
    if (value instanceof Path path) {
      return path.toAbsolutePath().toString();
    }
    if (value instanceof Duration duration) {
      return scaled(duration.toMillis(), List.of("ms", "s", "min", "h"), 1000, 60, 60);
    }
    if (value instanceof Long bytes) {
      return scaled(bytes, List.of("B", "KiB", "MiB", "GiB", "TiB"), 1024, 1024, 1024, 1024);
    }
    if (value instanceof Enum<?> choice) {
      return ValueTypes.spelled(choice);
    }
    if (value instanceof URI url) {
      String masked = written.replaceFirst("\\?.+", "?***");
      return url.getRawUserInfo() == null
          ? masked
          : masked.replace(url.getRawUserInfo() + "@", "***@");
    }
    return value instanceof Boolean ? value.toString() : written;
  }

  /** Returns the amount in the largest unit that divides it. */
  private static String scaled(long amount, List<String> units, int... steps) {
    long number = amount;
    int unit = 0;
    while (number != 0 && unit < steps.length && number % steps[unit] == 0) {
      number /= steps[unit++];
    }
    return number == 0 ? "0" : number + units.get(unit);
  }

  private Parsed found(Setting<?> setting) {
    return requireNonNull(parsed.get(setting), () -> setting.key() + " is not in Settings");
  }

  private static Parsed parse(Setting<?> setting, @Nullable Given given) {
    Given chosen = given == null ? defaultOf(setting) : given;
    try {
      return new Parsed(chosen, setting.type().parse(chosen.text()));
    } catch (IllegalArgumentException e) {
      throw new ConfigException(
          "%s: %s. Correct it there. Description: %s"
              .formatted(chosen.origin(), e.getMessage(), setting.doc()),
          e);
    }
  }

  static Given defaultOf(Setting<?> setting) {
    String text = setting.defaultText();
    if (text == null) {
      throw new ConfigException(
          "%s is not set and has no default (%s). Set it with %s=…, with %s=…, or in %s."
              .formatted(
                  setting.key(),
                  setting.doc(),
                  setting.flag(),
                  setting.variable(),
                  Sources.DEFAULT_FILE));
    }
    return new Given(text, "default");
  }
}
