package io.capstan.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.runtime.Threads;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/** The seeds that the tests run: series that must violate nothing, and seeds that find bugs. */
public final class Seeds {
  private static final String COUNT = "capstan.simulation.seeds";
  private static final String OFFSET = "capstan.simulation.offset";

  /** Runs take turns seed by seed, because their lengths differ too much to divide a series. */
  private static final ExecutorService WORKERS =
      Threads.fixed("seeds", Runtime.getRuntime().availableProcessors());

  private Seeds() {}

  /** Returns the length of a slow series, which {@code -Dcapstan.simulation.seeds} replaces. */
  public static int count(int usual) {
    return Integer.getInteger(COUNT, usual);
  }

  /** Returns consecutive seeds, which follow {@code -Dcapstan.simulation.offset} or zero. */
  public static LongStream series(int count) {
    long offset = Long.parseLong(System.getProperty(OFFSET, "0"));
    return LongStream.rangeClosed(offset + 1, offset + count);
  }

  /**
   * Runs seeds of a {@link #series}, asserts that none has a violation, and returns the results.
   */
  public static <T> List<T> runWithoutViolations(
      LongStream series, LongFunction<T> run, Function<T, Optional<String>> violation) {
    long[] seeds = series.toArray();
    List<T> outcomes = inParallel(LongStream.of(seeds), run);
    StringBuilder violations = new StringBuilder();
    for (int i = 0; i < seeds.length; i++) {
      long seed = seeds[i];
      violation
          .apply(outcomes.get(i))
          .ifPresent(what -> violations.append("\n%s: %s".formatted(describe(seed), what)));
    }
    assertEquals("", violations.toString());
    return outcomes;
  }

  private static String describe(long seed) {
    return "seed %d (repeat it with -D%s=%d -D%s=1)".formatted(seed, OFFSET, seed - 1, COUNT);
  }

  /**
   * Returns the run that reveals a planted bug. If the stored seed no longer does, this searches
   * the seeds from 1 to {@code seedsMax}, and prints the one to store.
   *
   * @param reveal runs a seed with the bug, and returns the result if it shows the bug
   */
  public static <T> T find(
      String bug, long stored, int seedsMax, LongFunction<Optional<T>> reveal) {
    return reveal.apply(stored).orElseGet(() -> search(bug, stored, seedsMax, reveal));
  }

  /** Returns the match of the lowest seed. Seeds run in batches that grow. */
  private static <T> T search(
      String bug, long stored, int seedsMax, LongFunction<Optional<T>> reveal) {
    for (long first = 1; first <= seedsMax; ) {
      long last = Math.min(seedsMax, first + 1 + first / 8);
      for (Optional<T> found : inParallel(LongStream.rangeClosed(first, last), reveal)) {
        if (found.isPresent()) {
          System.out.printf("[stale seed] %s: store seed %d in place of %d%n", bug, first, stored);
          return found.get();
        }
        first++;
      }
    }
    throw new AssertionError("none of %d seeds finds %s".formatted(seedsMax, bug));
  }

  /** Returns the results in the order of the seeds. */
  public static <T> List<T> inParallel(LongStream seeds, LongFunction<T> run) {
    List<CompletableFuture<T>> runs =
        seeds
            .mapToObj(seed -> CompletableFuture.supplyAsync(() -> named(seed, run), WORKERS))
            .toList();
    try {
      return runs.stream().map(CompletableFuture::join).toList();
    } finally {
      runs.forEach(each -> each.cancel(false));
    }
  }

  private static <T> T named(long seed, LongFunction<T> run) {
    try {
      return run.apply(seed);
    } catch (RuntimeException | Error e) {
      throw new AssertionError("the simulator failed at " + describe(seed), e);
    }
  }
}
