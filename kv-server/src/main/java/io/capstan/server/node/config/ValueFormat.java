package io.capstan.server.node.config;

import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The canonical text of parsed values, which shows an operator how each was understood. */
final class ValueFormat {
  private ValueFormat() {}

  /** Formats a value, or returns its written form if that leaves no room for interpretation. */
  static String canonical(Object value, String written) {
    if (value instanceof Optional<?> optional) {
      return optional.map(present -> canonical(present, written)).orElse("");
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
    if (value instanceof URI url && url.getRawUserInfo() != null) {
      return written.replace(url.getRawUserInfo() + "@", "***@");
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
}
