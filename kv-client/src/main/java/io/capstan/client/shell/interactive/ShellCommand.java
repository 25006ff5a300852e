package io.capstan.client.shell.interactive;

import io.capstan.client.shell.SuggestedCommands;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.data.ConnectionFlags;
import io.capstan.client.shell.data.LevelNames;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code kv shell} command, which runs typed or scripted commands on one connection. */
@Command(
    name = "shell",
    description = "Runs commands on one connection, typed or from a script.",
    footer = {
      "%nExamples:",
      "  kv shell",
      "  kv shell < script              no prompt; ends at the first line that fails",
      "  kv shell -e 'put a 1' -e 'get a'",
      "%nIn the shell, help lists the commands: those of kv without the word kv, and",
      "  use KEYSPACE, level LEVEL      what the prompt shows: capstan(KEYSPACE @LEVEL*)>",
      "  session new|off|show           * in the prompt: reads are never older than what was seen",
      "  begin, commit, rollback        a transaction of get, scan, put, incr and del",
      "  receipt on|off, timing on|off, explain COMMAND, history, clear, exit",
      "%nTab completes. Ctrl-C stops a command, Ctrl-D ends the shell. A quote that is open, or a",
      "backslash at the end, continues on the next line; so does a value between \"\"\".",
      "Lines that begin with a blank are not kept in $XDG_STATE_HOME/capstan/history.",
      "For completion outside of the shell, see: kv completion --help"
    })
public final class ShellCommand implements Callable<Integer> {
  @Mixin private ConnectionFlags connection = new ConnectionFlags();

  @Option(
      names = {"-k", "--keyspace"},
      paramLabel = "NAME",
      defaultValue = "strong",
      description = "The initial keyspace; default: ${DEFAULT-VALUE}.")
  private String keyspace = "strong";

  @Option(
      names = "--level",
      paramLabel = "LEVEL",
      converter = LevelCommand.Checked.class,
      completionCandidates = LevelNames.class,
      description = "The initial read level; default: the keyspace's.")
  private String level = LevelCommand.DEFAULT;

  @Option(
      names = "--session",
      paramLabel = "none|FILE",
      description = "The file that stores the session token between runs, as for kv get.")
  private @Nullable String session;

  @Option(
      names = {"-e", "--execute"},
      paramLabel = "LINE",
      description = "Runs this line and exits. May be repeated.")
  private List<String> lines = List.of();

  @Option(names = "--keep-going", description = "Continues a script after a line fails.")
  private boolean keepGoing;

  @Option(names = "--no-history", description = "Does not save the history.")
  private boolean noHistory;

  private final Terminal terminal;

  public ShellCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException {
    boolean interactive =
        lines.isEmpty() && terminal.interactive().in() && terminal.interactive().out();
    ShellSettings settings = new ShellSettings(keyspace, interactive);
    if (!level.equals(LevelCommand.DEFAULT)) {
      settings.setLevel(level);
    }
    Ticker ticker = Ticker.system();
    try (var shared = new ShellConnection(terminal, connection, session, ticker)) {
      Terminal commandTerminal = commandTerminal(shared, interactive);
      if (interactive) {
        return Console.run(
            terminal,
            screen -> new Shell(commandTerminal, shared, settings, screen, ticker),
            !noHistory);
      }
      Shell shell = new Shell(commandTerminal, shared, settings, Screen.NONE, ticker);
      return new Script(terminal, shell, keepGoing).run(source());
    }
  }

  /** Returns the terminal for commands: it shares the connection, but not the shell's input. */
  private Terminal commandTerminal(ShellConnection shared, boolean interactive) {
    return new Terminal(
        new NoInput(),
        terminal.out(),
        terminal.err(),
        new Terminal.Interactive(true, terminal.interactive().out(), terminal.interactive().err()),
        environment(),
        Optional.of(shared),
        // After a script, a suggestion is pasted outside this shell.
        interactive ? new SuggestedCommands() : terminal.suggestions().nested());
  }

  /**
   * Returns the environment for commands, with {@code KV_HOME} set to the shell's {@code --dir}.
   */
  private Map<String, String> environment() {
    Map<String, String> environment = new HashMap<>(terminal.environment());
    connection.directory().ifPresent(dir -> environment.put("KV_HOME", dir.toString()));
    return environment;
  }

  private LineSource source() {
    if (lines.isEmpty()) {
      return ScriptLines.of(terminal.in());
    }
    Iterator<String> given = lines.iterator();
    return () -> given.hasNext() ? given.next() : null;
  }

  private static final class NoInput extends InputStream {
    @Override
    public int read() throws IOException {
      throw new IOException("a command in the shell has no standard input; use --file PATH");
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      return read();
    }
  }
}
