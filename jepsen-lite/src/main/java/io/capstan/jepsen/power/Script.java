package io.capstan.jepsen.power;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A shell script that ignores terminal signals, so that Ctrl-C cannot leave its work half done. */
record Script(String text) {
  static boolean isInstalled(String program) {
    return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
        .anyMatch(directory -> Files.isExecutable(Path.of(directory, program)));
  }

  /** Starts the script with the paths as {@code $1}, {@code $2} and so on. */
  Process start(Path... arguments) throws IOException {
    List<String> command =
        new ArrayList<>(List.of("sh", "-c", "trap '' HUP INT TERM PIPE; " + text, "sh"));
    Stream.of(arguments).forEach(path -> command.add(path.toString()));
    return new ProcessBuilder(command).redirectErrorStream(true).start();
  }

  /** Runs the script to its end, and throws its output if it fails. */
  void run(Path... arguments) throws IOException {
    Process shell = start(arguments);
    shell.getOutputStream().close();
    String output = new String(shell.getInputStream().readAllBytes(), UTF_8);
    if (shell.onExit().join().exitValue() != 0) {
      throw new IOException(output.strip());
    }
  }
}
