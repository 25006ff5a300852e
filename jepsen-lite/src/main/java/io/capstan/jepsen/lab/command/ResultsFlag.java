package io.capstan.jepsen.lab.command;

import io.capstan.jepsen.lab.Installation;
import io.capstan.jepsen.lab.LabFiles;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --results} option, which locates a lab's results file. */
final class ResultsFlag {
  @Option(
      names = "--results",
      paramLabel = "FILE",
      description =
          "The results file; logs go to FILE.lab. Default: lab-results/NAME.jsonl in the checkout,"
              + " with logs in target/lab.")
  private @Nullable Path file;

  LabFiles choose(String lab, Installation installation) {
    return LabFiles.choose(lab, file, installation);
  }

  boolean isGiven() {
    return file != null;
  }
}
