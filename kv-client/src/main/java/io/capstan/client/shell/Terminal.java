package io.capstan.client.shell;

import io.capstan.client.shell.data.SharedClient;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The standard streams and environment of a command. Text is UTF-8 regardless of the locale.
 *
 * @param shared the client of the enclosing kv shell, or empty for a standalone command
 * @param suggestions the cluster that suggested commands must name
 */
public record Terminal(
    InputStream in,
    Output out,
    PrintStream err,
    Interactive interactive,
    Map<String, String> environment,
    Optional<SharedClient> shared,
    SuggestedCommands suggestions) {

  /** Comma-separated list of the streams that are terminals, set by the launcher. Default: none. */
  private static final String TERMINALS_PROPERTY = "capstan.terminals";

  public Terminal {
    environment = Map.copyOf(environment);
  }

  /** Creates a terminal that has not run a command yet. */
  public Terminal(
      InputStream in,
      Output out,
      PrintStream err,
      Interactive interactive,
      Map<String, String> environment,
      Optional<SharedClient> shared) {
    this(in, out, err, interactive, environment, shared, new SuggestedCommands());
  }

  /** Creates a terminal for a standalone command. */
  public Terminal(
      InputStream in,
      Output out,
      PrintStream err,
      Interactive interactive,
      Map<String, String> environment) {
    this(in, out, err, interactive, environment, Optional.empty());
  }

  /** Flags that indicate which standard streams are terminals. */
  public record Interactive(boolean in, boolean out, boolean err) {
    public static final Interactive NONE = new Interactive(false, false, false);

    private static Interactive ofProcess() {
      // Java cannot detect terminals before release 22, and even then not per stream.
      String given = System.getProperty(TERMINALS_PROPERTY, "");
      List<String> streams = Arrays.asList(given.split(",", -1));
      return new Interactive(
          streams.contains("in"), streams.contains("out"), streams.contains("err"));
    }
  }

  public static Terminal system() {
    var buffered = new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), 1 << 16);
    return new Terminal(
        System.in,
        new Output(buffered, Terminal::areStreamsJoined),
        new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8),
        Interactive.ofProcess(),
        System.getenv());
  }

  private static boolean areStreamsJoined() {
    try {
      return Files.isSameFile(Path.of("/dev/stdout"), Path.of("/dev/stderr"));
    } catch (IOException unknown) {
      return false;
    }
  }

  /** Returns true if output may be colored (no-color.org). */
  public boolean colours() {
    return interactive.out()
        && environment.getOrDefault("NO_COLOR", "").isEmpty()
        && !environment.getOrDefault("TERM", "").equals("dumb");
  }

  /**
   * Returns Capstan's directory under an XDG base directory: {@code variable} if it holds an
   * absolute path, otherwise {@code underHome} in the home directory.
   */
  public Path xdgDirectory(String variable, String underHome) {
    String given = environment.getOrDefault(variable, "");
    if (given.startsWith("/")) {
      return Path.of(given, "capstan");
    }
    String home = environment.getOrDefault("HOME", "");
    return Path.of(home.isEmpty() ? System.getProperty("user.home") : home)
        .resolve(underHome)
        .resolve("capstan");
  }

  /** Returns the text with this command's cluster named in the commands that it suggests. */
  public String advice(String text) {
    return suggestions.complete(text, firstWord -> Kv.commandLine(this, firstWord));
  }

  /** Flushes standard output, then prints a line of {@link #advice} to standard error. */
  public void say(String line) {
    if (out.flushBeforeMessage()) {
      err.println();
    }
    err.println(advice(line));
  }

  public void warn(String line) {
    say("kv: warning: " + line);
  }
}
