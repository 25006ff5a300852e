package io.capstan.client.shell.interactive;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.interactive.ShellTransaction.State;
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
          "begin",
          "rollback",
          "get",
          "scan",
          "watch",
          "status",
          "logs",
          "doctor",
          "version",
          "help",
          "explain",
          "history");

  private static final Set<String> READ_ONLY_SUBCOMMANDS =
      Set.of(
          "keyspace list",
          "keyspace describe",
          "index list",
          "index query",
          "consumer list",
          "admin digest");

  private static final long NANOS_PER_MILLI = 1_000_000;

  private final Terminal terminal;
  private final ShellConnection connection;
  private final ShellSettings settings;
  private final Screen screen;
  private final Ticker ticker;
  private volatile @Nullable RunningCommand running;
  private ShellTransaction transaction = new ShellTransaction();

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
    this.screen = screen;
    this.ticker = ticker;
  }

  /**
   * Runs one input and returns the command's exit code, or 0 if the input has no command. An absent
   * row inside a transaction also counts as 0, so that a script reaches its commit.
   */
  int run(String input) {
    Words words = Words.of(input);
    int code = runTimed(words);
    if (code != Exit.OK.code() && code != Exit.NOT_FOUND.code()) {
      failTransaction(withoutKv(words.texts()));
    }
    if (transaction.state() == State.ENDED) {
      transaction = new ShellTransaction();
    }
    return code == Exit.NOT_FOUND.code() && transaction.state() == State.OPEN
        ? Exit.OK.code()
        : code;
  }

  /**
   * Fails the transaction of a failed line. A failed {@code begin} counts, even if spelled as in
   * SQL, because its writes would otherwise be applied one by one.
   */
  private void failTransaction(List<String> words) {
    boolean begins = !words.isEmpty() && words.get(0).matches("(?i)begin;?");
    State state = transaction.state();
    if (state == State.OPEN || (state == State.NEW && begins)) {
      transaction.fail();
      terminal.say("kv: the transaction has failed, and can only be ended with rollback");
    }
  }

  /** Discards an unfinished transaction with a message, and returns true if there was one. */
  boolean discardTransaction() {
    if (!transaction.isActive()) {
      return false;
    }
    transaction.fail();
    terminal.say("kv: the open transaction was discarded; none of its writes was applied");
    return true;
  }

  private int runTimed(Words words) {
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
    ShellCommands commands = commands();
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
    if (readOnly || (transaction.isActive() && !words.contains("commit"))) {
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
    return commands().line(terminal, List.of(""));
  }

  private ShellCommands commands() {
    return new ShellCommands(connection, settings, screen, transaction);
  }

  ShellConnection connection() {
    return connection;
  }

  boolean ended() {
    return settings.ended();
  }

  String prompt() {
    return transaction.isActive()
        ? Prompt.inTransaction(settings, transaction.state() == State.FAILED)
        : Prompt.of(settings, connection.view(), connection.session());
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
