package io.capstan.client.shell.interactive;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.runtime.Ticker;
import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/**
 * An interpreter that runs input lines sequentially as commands on one connection. Call {@link
 * #run} from one thread; {@link #stop} may be called from any.
 */
final class Shell {
  /** Read-only commands, which need no unknown-outcome warning when stopped. */
  private static final Set<String> READ_ONLY =
      Set.of(
          "get", "scan", "watch", "status", "logs", "doctor", "version", "help", "explain",
          "history");

  private static final Set<String> READ_ONLY_SUBCOMMANDS =
      Set.of("keyspace list", "keyspace describe", "admin digest");

  private static final long NANOS_PER_MILLI = 1_000_000;

  private final Terminal terminal;
  private final ShellConnection connection;
  private final ShellSettings settings;
  private final ShellCommands commands;
  private final Ticker ticker;
  private volatile @Nullable RunningCommand running;

  /** Creates a shell whose commands share the connection through {@code terminal}. */
  Shell(
      Terminal terminal,
      ShellConnection connection,
      ShellSettings settings,
      Screen screen,
      Ticker ticker) {
    this.terminal = terminal;
    this.connection = connection;
    this.settings = settings;
    this.commands = new ShellCommands(connection, settings, screen);
    this.ticker = ticker;
  }

  /** Runs one input and returns the command's exit code, or 0 if the input has no command. */
  int run(String input) {
    Words words = Words.of(input);
    if (words.missing().isPresent()) {
      terminal.say("kv: the input ends before the closing " + words.missing().get());
      return Exit.USAGE.code();
    }
    List<String> texts = withoutKv(words.texts());
    if (texts.isEmpty()) {
      return Exit.OK.code();
    }
    long startNanos = ticker.nanos();
    int code = run(texts);
    if (settings.timing()) {
      terminal.say(dim(duration(ticker.nanos() - startNanos)));
    }
    terminal.out().flush();
    connection.remember();
    return code;
  }

  /** Removes a leading {@code kv}, which is optional in the shell. */
  static List<String> withoutKv(List<String> words) {
    return !words.isEmpty() && words.get(0).equals("kv") ? words.subList(1, words.size()) : words;
  }

  private int run(List<String> words) {
    RunningCommand command =
        RunningCommand.start(
            terminal, own -> commands.line(own, words).execute(words.toArray(String[]::new)));
    running = command;
    try {
      OptionalInt code = command.await();
      return code.isPresent() ? code.getAsInt() : stopped(words);
    } finally {
      running = null;
    }
  }

  private int stopped(List<String> words) {
    boolean readOnly =
        READ_ONLY.contains(words.get(0))
            || READ_ONLY_SUBCOMMANDS.contains(
                String.join(" ", words.subList(0, Math.min(2, words.size()))));
    if (terminal.interactive().err()) {
      // End the line on which the terminal echoed ^C.
      terminal.say("");
    }
    if (readOnly) {
      terminal.say("kv: stopped");
      return Exit.UNAVAILABLE.code();
    }
    terminal.say(
        "kv: stopped; the outcome is unknown: it may have been applied or may still be applied");
    terminal.say("    check the current state before you try again");
    return Exit.UNKNOWN.code();
  }

  /** Stops the running command, if any. The shell keeps running. */
  void stop() {
    RunningCommand command = running;
    if (command != null) {
      command.stop();
    }
  }

  /** Returns a parser that contains all commands, for completion. */
  CommandLine everyCommand() {
    return commands.line(terminal, List.of(""));
  }

  ShellConnection connection() {
    return connection;
  }

  boolean ended() {
    return settings.ended();
  }

  String prompt() {
    return Prompt.of(settings, connection.view(), connection.session());
  }

  private String dim(String text) {
    return terminal.colours() ? "\033[2m" + text + "\033[0m" : text;
  }

  private static String duration(long nanos) {
    double millis = (double) nanos / NANOS_PER_MILLI;
    return millis < 1000
        ? String.format(Locale.ROOT, "(%.1f ms)", millis)
        : String.format(Locale.ROOT, "(%.2f s)", millis / 1000);
  }
}
