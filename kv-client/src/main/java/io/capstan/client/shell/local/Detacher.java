package io.capstan.client.shell.local;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A locator for {@code setsid} or {@code nohup}, which let a child process outlive the terminal.
 */
public final class Detacher {
  private Detacher() {}

  /** Returns the prefix that detaches a command; empty if neither program is on the PATH. */
  public static List<String> find(Map<String, String> environment) {
    String path = environment.getOrDefault("PATH", "");
    return Stream.of("setsid", "nohup")
        .filter(program ->
            Stream.of(path.split(":", -1))
                .anyMatch(directory -> Files.isExecutable(Path.of(directory, program))))
        .limit(1)
        .toList();
  }
}
