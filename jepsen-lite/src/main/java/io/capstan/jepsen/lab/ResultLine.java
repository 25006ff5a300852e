package io.capstan.jepsen.lab;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.capstan.client.shell.output.JsonBinding;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The stored result of one seed, as a line of JSON.
 *
 * @param commit the commit under test; ends in {@value Commit#DIRTY} if there were uncommitted
 *     changes
 * @param elapsed the duration, stored with millisecond precision
 * @param java the Java version that ran the seed
 * @param begun the start time, with second precision
 */
public record ResultLine(
    String lab,
    String commit,
    long seed,
    Outcome outcome,
    Duration elapsed,
    String java,
    Instant begun) {

  private static final JsonBinding<Stored> JSON =
      new JsonBinding<>(
          Stored.class, JsonBinding.asString(Instant.class, Instant::parse, Instant::toString));

  @JsonIgnoreProperties(ignoreUnknown = true)
  private record Stored(
      String lab,
      String commit,
      long seed,
      long operations,
      String verdict,
      boolean expected,
      BigDecimal seconds,
      String java,
      Instant when,
      @Nullable Map<String, String> details) {}

  String json() {
    Stored stored =
        new Stored(
            lab,
            commit,
            seed,
            outcome.operations(),
            outcome.verdict(),
            outcome.asExpected(),
            BigDecimal.valueOf(elapsed.toMillis(), 3),
            java,
            begun,
            outcome.details());
    return JSON.write(stored, /* indent= */ false);
  }

  /**
   * Parses the output of {@link #json}, ignoring unknown fields.
   *
   * @throws IOException if the line is malformed
   */
  static ResultLine parse(String line) throws IOException {
    Stored stored = JSON.read(line);
    Map<String, String> details = Objects.requireNonNullElse(stored.details(), Map.of());
    return new ResultLine(
        stored.lab(),
        stored.commit(),
        stored.seed(),
        new Outcome(stored.operations(), stored.verdict(), stored.expected(), details),
        Duration.ofMillis(stored.seconds().movePointRight(3).longValue()),
        stored.java(),
        stored.when());
  }

  String summary() {
    return "%s seed %d: %s%s, %,d operations in %.1f s"
        .formatted(
            lab,
            seed,
            outcome.verdict(),
            outcome.asExpected() ? "" : " (not as expected)",
            outcome.operations(),
            elapsed.toMillis() / 1e3);
  }
}
