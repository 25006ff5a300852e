package io.capstan.jepsen.lab;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * A seeded test that takes too long to run in every build. Seeds are independent: they may run in
 * any order, repeatedly, or in another process. Implementations are immutable.
 */
public interface Lab {
  /** Returns the name: lowercase letters, digits and hyphens. Must not name a subcommand. */
  String name();

  /** Returns a one-line description of what the lab tests. */
  String description();

  /** Returns the typical duration of a seed on a machine with a few CPUs. Informational only. */
  Duration typicalDuration();

  /** Returns the seeds to run if none are given: by default, only seed 1. */
  default Seeds defaultSeeds() {
    return new Seeds(1, 1);
  }

  /** Returns what this machine lacks to run the lab, and how to get it, or empty if nothing. */
  default Optional<String> missing() {
    return Optional.empty();
  }

  /**
   * Runs one seed to completion. No process or thread that it started remains when this method
   * returns or throws.
   *
   * @param brief whether to do less work, so as to finish within a minute
   * @throws Exception if the seed could not be run, which counts as an unexpected outcome
   */
  Outcome run(long seed, boolean brief, LabContext context) throws Exception;

  /** Returns true if the seed's files should be kept for inspection. */
  default boolean keepsFiles(ResultLine line) {
    return !line.outcome().asExpected();
  }

  /**
   * Evaluates all seeds together. By default, every seed must have the expected outcome.
   *
   * @param lines the latest result of each seed
   * @return the reasons why the lab failed, or an empty list if it passed
   */
  default List<String> objections(Collection<ResultLine> lines) {
    long unexpected = lines.stream().filter(line -> !line.outcome().asExpected()).count();
    return unexpected == 0 ? List.of() : List.of(unexpected + " not as expected");
  }
}
