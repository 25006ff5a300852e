package io.capstan.jepsen.report;

import io.capstan.jepsen.run.RunResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** The writer of a run's report files. */
public final class Report {
  /** The file name of the HTML report. */
  public static final String PAGE = "report.html";

  /**
   * The file name of the JSON report, whose format is described in {@code
   * docs/verification/result-files.md}.
   */
  public static final String NUMBERS = "result.json";

  private Report() {}

  /**
   * Writes the HTML and JSON reports.
   *
   * @param replay the command line that replays the run
   * @param directory an existing directory
   * @throws java.nio.file.FileAlreadyExistsException if either file exists; nothing is overwritten
   */
  public static void write(RunResult result, String replay, Path directory) throws IOException {
    writeNew(directory.resolve(NUMBERS), new ResultJson(result, replay).build() + "\n");
    writeNew(directory.resolve(PAGE), Page.of(result, replay));
  }

  /** Returns the content of the {@link #NUMBERS} file, and the noise, which has its own file. */
  public static String json(RunResult result, String replay) {
    return new ResultJson(result, replay).buildWithNoise() + "\n";
  }

  private static void writeNew(Path file, String text) throws IOException {
    Files.writeString(file, text, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
  }
}
