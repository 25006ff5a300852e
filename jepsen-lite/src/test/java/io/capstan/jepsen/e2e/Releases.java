package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;

/** The jars of earlier releases. */
final class Releases {
  static final String FIRST = "53c4fc9";
  static final String SECOND = "f4630a2";
  static final String THIRD = "e3133d3";
  static final String FOURTH = "a5e6105";

  private Releases() {}

  /** Returns the directory with the jars of a release, which are built on first use. */
  static Path lib(String commit) throws IOException, InterruptedException {
    Process script =
        new ProcessBuilder("../.ci/support/old-release", commit)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    String directory = new String(script.getInputStream().readAllBytes(), UTF_8).strip();
    assertEquals(0, script.waitFor());
    return Path.of(directory, "lib");
  }
}
