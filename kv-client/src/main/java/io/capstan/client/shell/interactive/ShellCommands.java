package io.capstan.client.shell.interactive;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Kv;
import io.capstan.client.shell.Terminal;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IDefaultValueProvider;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.Parameters;

/** The shell's command set: the {@code kv} commands plus the shell-only commands. */
final class ShellCommands {
  private final ShellConnection connection;
  private final ShellSettings settings;
  private final Screen screen;
  private final ShellTransaction transaction;
  private final boolean inTransaction;

  /**
   * Creates the commands for one line, which stay in an active transaction even if it ends first.
   */
  ShellCommands(
      ShellConnection connection,
      ShellSettings settings,
      Screen screen,
      ShellTransaction transaction) {
    this.connection = connection;
    this.settings = settings;
    this.screen = screen;
    this.transaction = transaction;
    this.inTransaction = transaction.isActive();
  }

  /** Creates the parser for one command line, which must have at least one word. */
  CommandLine line(Terminal terminal, List<String> words) {
    CommandLine line =
        Kv.commandLine(terminal, words.get(0), commands())
            .setDefaultValueProvider(new ShellDefaults(settings, words));
    if (inTransaction) {
      line.setExecutionStrategy(new TransactionGuard(transaction, line.getExecutionStrategy()));
    }
    UsageMessageSpec usage = line.getCommandSpec().usageMessage();
    usage.description("Commands of this shell; Tab completes, Ctrl-C stops a command.");
    usage.customSynopsis("COMMAND ...");
    usage.exitCodeListHeading("").exitCodeList(Map.of());
    usage.footer(
        "%nExamples:",
        "  put greeting 'hello, world'",
        "  put poem \"\"\"           lines follow, up to a line with \"\"\"",
        "  use orders             the keyspace of the next commands",
        "  begin                  gets, puts and dels follow, up to commit or rollback",
        "  explain get greeting   which nodes it contacts, and the quorum",
        "  help scan              more about one command");
    return line;
  }

  private Map<String, Function<Terminal, Object>> commands() {
    Map<String, Function<Terminal, Object>> commands = new LinkedHashMap<>(Kv.builtIns());
    List.of("up", "demo", "shell", "completion")
        .forEach(name -> commands.put(name, terminal -> new OutsideCommand(name)));
    commands.put(
        "begin", terminal -> new TransactionCommand.Begin(terminal, transaction, connection));
    commands.put("commit", terminal -> new TransactionCommand.Commit(terminal, transaction));
    commands.put("rollback", terminal -> new TransactionCommand.Rollback(terminal, transaction));
    commands.put("use", terminal -> new UseCommand(connection, settings));
    commands.put("level", terminal -> new LevelCommand(settings));
    commands.put("session", terminal -> new SessionCommand(terminal, connection));
    commands.put(
        "receipt",
        terminal ->
            new SwitchCommand(settings::setReceipt)
                .describedAs("Turns receipts on or off.", "receipt on"));
    commands.put(
        "timing",
        terminal ->
            new SwitchCommand(settings::setTiming)
                .describedAs("Turns command timing on or off.", "timing off"));
    commands.put(
        "explain",
        terminal ->
            new CommandLine(new ExplainCommand(terminal, connection, this))
                .setStopAtPositional(true)
                .setStopAtUnmatched(true));
    commands.put("history", terminal -> new HistoryCommand(terminal, screen));
    commands.put("clear", terminal -> new ClearCommand(screen));
    commands.put("exit", terminal -> new ExitCommand(settings));
    commands.put("quit", terminal -> new ExitCommand(settings));
    return commands;
  }

  /** Values of an on/off setting, spelled as typed. */
  private enum Switch {
    on,
    off
  }

  private static final class SwitchCommand implements Callable<Integer> {
    @Parameters(paramLabel = "on|off", description = "${COMPLETION-CANDIDATES}.")
    private Switch state = Switch.on;

    private final Consumer<Boolean> setting;

    private SwitchCommand(Consumer<Boolean> setting) {
      this.setting = setting;
    }

    private CommandLine describedAs(String description, String example) {
      CommandLine line = new CommandLine(this);
      line.getCommandSpec()
          .usageMessage()
          .description(description)
          .footer("%nExamples:", "  " + example);
      return line;
    }

    @Override
    public Integer call() {
      setting.accept(state == Switch.on);
      return Exit.OK.code();
    }
  }

  @Command(
      name = "history",
      description = "Shows the command history.",
      footer = {"%nExamples:", "  history"})
  private record HistoryCommand(Terminal terminal, Screen screen) implements Callable<Integer> {
    @Override
    public Integer call() {
      int number = 1;
      for (String line : screen.history()) {
        terminal.out().printf("%5d  %s%n", number++, line);
      }
      return Exit.OK.code();
    }
  }

  @Command(
      name = "clear",
      description = "Clears the screen.",
      footer = {"%nExamples:", "  clear"})
  private record ClearCommand(Screen screen) implements Callable<Integer> {
    @Override
    public Integer call() {
      screen.clear();
      return Exit.OK.code();
    }
  }

  @Command(
      name = "exit",
      description = "Ends the shell, as Ctrl-D does.",
      footer = {"%nExamples:", "  exit"})
  private record ExitCommand(ShellSettings settings) implements Callable<Integer> {
    @Override
    public Integer call() {
      settings.end();
      return Exit.OK.code();
    }
  }

  /** A stub for {@code kv} commands that are unavailable in the shell. */
  @Command(hidden = true, description = "Not available in the shell.")
  private record OutsideCommand(String name) implements Callable<Integer> {
    @Override
    public Integer call() {
      throw CommandFailed.usage(
          name.equals("up") || name.equals("demo")
              ? "kv "
                  + name
                  + " is not available in the shell: Ctrl-C here would reach the nodes it starts"
              : "kv " + name + " is not available in the shell",
          "run it in another window: kv " + name);
    }
  }

  /** The shell's defaults for {@code --keyspace}, {@code --level} and {@code --receipt}. */
  private record ShellDefaults(ShellSettings settings, List<String> words)
      implements IDefaultValueProvider {
    private static final String RECEIPT = "--receipt";

    @Override
    public @Nullable String defaultValue(ArgSpec argument) {
      if (!(argument instanceof OptionSpec option)) {
        return null;
      }
      return switch (option.longestName()) {
        // A --keyspace without a default is a filter, and its absence means all keyspaces.
        case "--keyspace" -> option.defaultValue() == null ? null : settings.keyspace();
        case "--level" ->
            settings.level().equals(ShellSettings.KEYSPACE_LEVEL) ? null : settings.level();
        // picocli would toggle a flag to false if it defaults to true and is also given.
        case RECEIPT -> showsReceipts() && !words.contains(RECEIPT) ? "true" : null;
        default -> null;
      };
    }

    private boolean showsReceipts() {
      return settings.receipt() && !words.contains("bench");
    }
  }
}
