package io.capstan.jepsen.lab;

import io.capstan.client.shell.CommandFailed;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The output locations of a lab.
 *
 * @param lab the name of the lab
 * @param results the results file
 * @param work the directory for all other files
 */
public record LabFiles(String lab, Path results, Path work) {
  public LabFiles {
    results = results.toAbsolutePath().normalize();
    work = work.toAbsolutePath().normalize();
  }

  /**
   * Returns the locations for a lab. The defaults are {@code lab-results/NAME.jsonl} and {@code
   * target/lab} in the checkout. An explicit results file gets a sibling working directory.
   *
   * @param given the results file, or null for the default
   * @throws CommandFailed if no file is given and the installation is not a checkout
   */
  public static LabFiles choose(String lab, @Nullable Path given, Installation installation) {
    if (given != null) {
      return new LabFiles(lab, given, given.resolveSibling(given.getFileName() + ".lab"));
    }
    Path root =
        installation
            .checkout()
            .orElseThrow(() ->
                CommandFailed.usage(
                    "kv is not running from a checkout, so there is no lab-results directory",
                    "specify a file with --results FILE"));
    Path results = root.resolve("lab-results").resolve(lab + ".jsonl");
    return new LabFiles(lab, results, root.resolve("target").resolve("lab"));
  }

  /** Returns the file that captures the output of a background run. */
  public Path log() {
    return work.resolve(lab + ".log");
  }

  Path state() {
    return work.resolve(lab + ".run");
  }

  /** Returns the directory of the distribution that a background run uses. */
  Path distributionCopy() {
    return work.resolve(lab + ".dist");
  }

  Path directory(long seed) {
    return work.resolve(lab).resolve("seed-" + seed);
  }

  Path rerunDirectory(long seed) {
    return work.resolve(lab).resolve("seed-" + seed + "-rerun");
  }
}
