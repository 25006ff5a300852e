package bench.report;

import bench.Json;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalDouble;

/** One line of a results file: one case, measured once. */
record Sample(Map<String, String> fields) {
  /**
   * The parameters of a case. Only samples with equal parameters are compared.
   *
   * @param sustained whether the intervals include compactions. Those fall into few intervals, so a
   *     median would omit them
   */
  record Case(
      String mix,
      String distribution,
      int inFlight,
      int valueBytes,
      int rate,
      int p99LimitMillis,
      boolean sustained) {
    boolean isIdle() {
      return mix.equals("idle");
    }

    boolean hasThroughput() {
      return !isIdle() && !mix.equals("kill");
    }

    String describe() {
      return mix.replaceFirst("(\\d+)get/(\\d+)put", "$1 get, $2 put")
              .replaceFirst("^ttl(\\d+)$", sustained ? "put with a TTL" : "$0")
          + (sustained && !mix.startsWith("ttl") ? ", sustained" : "")
          + (distribution.equals("zipf") ? ", zipfian" : "")
          + (valueBytes == 100 ? "" : ", " + valueBytes + " bytes")
          + (p99LimitMillis == 0 ? "" : ", highest rate with p99 under " + p99LimitMillis + " ms")
          + (rate == 0 ? "" : String.format(Locale.ROOT, ", at %,d/s", rate));
    }
  }

  /**
   * The store configuration, and optionally the build, that was measured.
   *
   * @param side {@code baseline} or {@code candidate} when commits are compared, otherwise empty
   * @param build the commit when commits are compared, otherwise empty
   */
  record Series(String label, String side, String build) {
    String describe() {
      return side.isEmpty() ? label : label + ", " + side;
    }
  }

  static Sample parse(String line) throws IOException {
    Map<String, String> fields = Json.read(line);
    List<String> required =
        "kill".equals(fields.get("mix"))
            ? List.of("label", "failover_ms")
            : List.of("label", "mix", "dist", "c", "ops_s");
    for (String name : required) {
      if (!fields.containsKey(name)) {
        throw new IOException("the field " + name + " is missing");
      }
    }
    return new Sample(fields);
  }

  Series series() {
    return new Series(text("label"), text("side"), text("build"));
  }

  Case benchmarkCase() {
    return new Case(
        text("mix"),
        text("dist"),
        (int) number("c").orElse(0),
        (int) number("value").orElse(100),
        (int) number("rate").orElse(0),
        (int) number("p99_limit_ms").orElse(0),
        isSet("sustained"));
  }

  double throughput() {
    return number("ops_s").orElse(0);
  }

  /** Converts a field in cores to microseconds of CPU time per operation. */
  OptionalDouble microsPerOperation(String field) {
    OptionalDouble cores = number(field);
    return cores.isPresent() && throughput() > 0
        ? OptionalDouble.of(cores.getAsDouble() * 1e6 / throughput())
        : OptionalDouble.empty();
  }

  OptionalDouble number(String field) {
    String text = text(field);
    return text.isEmpty() ? OptionalDouble.empty() : OptionalDouble.of(Double.parseDouble(text));
  }

  boolean isSet(String field) {
    return text(field).equals("true");
  }

  private String text(String field) {
    return fields.getOrDefault(field, "");
  }
}
