package io.capstan.client.shell;

import io.capstan.client.shell.admin.AdminCommand;
import io.capstan.client.shell.admin.UserCommand;
import io.capstan.client.shell.admin.consumer.ConsumerCommand;
import io.capstan.client.shell.admin.index.IndexCommand;
import io.capstan.client.shell.admin.keyspace.ConflictsCommand;
import io.capstan.client.shell.admin.keyspace.KeyspaceCommand;
import io.capstan.client.shell.admin.keyspace.StalenessCommand;
import io.capstan.client.shell.bulk.export.ExportCommand;
import io.capstan.client.shell.bulk.load.LoadCommand;
import io.capstan.client.shell.data.BenchCommand;
import io.capstan.client.shell.data.CompareAndSetCommand;
import io.capstan.client.shell.data.DeleteCommand;
import io.capstan.client.shell.data.GetAndDeleteCommand;
import io.capstan.client.shell.data.GetAndSetCommand;
import io.capstan.client.shell.data.GetCommand;
import io.capstan.client.shell.data.IncrementCommand;
import io.capstan.client.shell.data.MapCommand;
import io.capstan.client.shell.data.OutcomeCommand;
import io.capstan.client.shell.data.PutCommand;
import io.capstan.client.shell.data.ScanCommand;
import io.capstan.client.shell.data.SetCommand;
import io.capstan.client.shell.data.TouchCommand;
import io.capstan.client.shell.data.WatchCommand;
import io.capstan.client.shell.interactive.ShellCommand;
import io.capstan.client.shell.local.DoctorCommand;
import io.capstan.client.shell.local.DownCommand;
import io.capstan.client.shell.local.LogsCommand;
import io.capstan.client.shell.local.RegionCommand;
import io.capstan.client.shell.local.StatusCommand;
import io.capstan.client.shell.local.UpCommand;
import io.capstan.client.shell.output.UserPaths;
import io.capstan.client.shell.plan.PlanCommand;
import io.capstan.client.shell.security.CertCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.concurrent.Callable;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExecutionException;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** The {@code kv} command. */
@Command(
    name = "kv",
    description = "Capstan: a key-value store whose consistency you choose, request by request.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "%nExamples:",
      "  kv up                          starts three nodes on this machine",
      "  kv put greeting hello",
      "  kv get greeting --receipt      the value, and how the read was served",
      "  kv demo                        each level in three regions, and in a partition",
      "  kv shell                       many commands on one connection",
      "  kv server --check              validates a node's configuration without starting it",
      "  kv help put                    more about one command",
      "%nEnvironment: KV_HOME is the local cluster's directory (default .kv)."
    })
public final class Kv implements Callable<Integer> {
  private static final int HELP_WIDTH = 100;

  @Spec private CommandSpec spec;

  private Kv(CommandSpec spec) {
    this.spec = spec;
  }

  /** Runs one command and exits the process with its exit code. */
  public static void main(String[] args) {
    Startup.begin(args.length == 0 ? "" : args[0]);
    Terminal terminal = Terminal.system();
    int code;
    try {
      code = run(terminal, CommandWords.ofProcess(args, terminal.environment()));
    } catch (CommandFailed unreadable) {
      code = new ErrorReport(terminal).refused(unreadable, args);
      terminal.out().flush();
    }
    System.exit(code);
  }

  /** Runs one command, flushes its output, and returns its exit code. */
  public static int run(Terminal terminal, String... args) {
    boolean separated = args.length > 1 && args[0].equals("--");
    int code = execute(terminal, separated ? Arrays.copyOfRange(args, 1, args.length) : args);
    return terminal
        .out()
        .failure()
        .map(failure -> reportOutputFailure(terminal, code, failure))
        .orElse(code);
  }

  private static int execute(Terminal terminal, String... args) {
    try {
      return commandLine(terminal, args.length == 0 ? "" : args[0]).execute(args);
    } catch (OutOfMemoryError | StackOverflowError e) {
      // The JVM would exit with code 1, which kv reserves for "no such row".
      return new ErrorReport(terminal).refused(outOfMemory(e), args);
    } catch (Error e) {
      return new ErrorReport(terminal)
          .refused(
              CommandFailed.unknown(
                  "fatal JVM error: " + e,
                  "in-flight requests may have been applied; check ulimit -n and the Java"
                      + " installation"),
              args);
    }
  }

  private static CommandFailed outOfMemory(Error error) {
    return CommandFailed.unknown(
        "Java ran out of memory: "
            + Objects.requireNonNullElse(error.getMessage(), error.getClass().getSimpleName()),
        "in-flight requests may have been applied; increase the heap: KV_JAVA_OPTS=-Xmx2g");
  }

  /**
   * Reports an output failure and returns the exit code. A broken pipe (as with {@code head}) is
   * not an error.
   */
  private static int reportOutputFailure(Terminal terminal, int code, IOException failure) {
    String reason = String.valueOf(failure.getMessage());
    if (reason.contains("Broken pipe")) {
      return code;
    }
    terminal.say("kv: cannot write to standard output: " + reason);
    terminal.say("    the command itself has run; check where its output is redirected");
    return code == Exit.OK.code() ? Exit.OUTPUT_LOST.code() : code;
  }

  @Override
  public Integer call() {
    spec.commandLine().usage(spec.commandLine().getOut());
    return Exit.USAGE.code();
  }

  /**
   * Creates the parser for a command line. If {@code firstWord} names a command, only that command
   * is registered, because reflecting on all commands takes longer than most commands run.
   */
  static CommandLine commandLine(Terminal terminal, String firstWord) {
    return commandLine(terminal, firstWord, builtIns());
  }

  /** Creates the parser from the given command factories, which are keyed by name in help order. */
  public static CommandLine commandLine(
      Terminal terminal, String firstWord, Map<String, Function<Terminal, Object>> builtIns) {
    CommandSpec spec = CommandSpec.create();
    CommandLine kv = new CommandLine(new Kv(spec));
    if (builtIns.containsKey(firstWord)) {
      kv.addSubcommand(firstWord, builtIns.get(firstWord).apply(terminal));
      return configure(kv, terminal);
    }
    List<KvCommand> plugIns =
        ServiceLoader.load(KvCommand.class).stream()
            .map(ServiceLoader.Provider::get)
            .filter(command -> command.group().isEmpty())
            .filter(command -> !builtIns.containsKey(command.name()))
            .toList();
    plugIns.stream()
        .filter(command -> command.name().equals(firstWord))
        .forEach(command -> kv.addSubcommand(firstWord, command.command(terminal)));
    if (kv.getSubcommands().isEmpty()) {
      builtIns.forEach((name, command) -> kv.addSubcommand(name, command.apply(terminal)));
      plugIns.forEach(command -> kv.addSubcommand(command.name(), command.command(terminal)));
      kv.addSubcommand(new HelpCommand());
      kv.getCommandSpec().usageMessage().commandListHeading("");
      kv.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, new CommandList());
    }
    return configure(kv, terminal);
  }

  /** Returns the factories of the built-in commands by name, in help order. */
  public static Map<String, Function<Terminal, Object>> builtIns() {
    Map<String, Function<Terminal, Object>> commands = new LinkedHashMap<>();
    commands.put("up", UpCommand::new);
    commands.put("down", DownCommand::new);
    commands.put("status", StatusCommand::new);
    commands.put("logs", LogsCommand::new);
    commands.put("doctor", DoctorCommand::new);
    commands.put("region", RegionCommand::create);
    commands.put("put", PutCommand::new);
    commands.put("get", GetCommand::new);
    commands.put("del", DeleteCommand::new);
    commands.put("cas", CompareAndSetCommand::new);
    commands.put("incr", IncrementCommand::new);
    commands.put("getset", GetAndSetCommand::new);
    commands.put("getdel", GetAndDeleteCommand::new);
    commands.put("touch", TouchCommand::new);
    commands.put("set", SetCommand::create);
    commands.put("map", MapCommand::create);
    commands.put("scan", ScanCommand::new);
    commands.put("watch", WatchCommand::new);
    commands.put("outcome", OutcomeCommand::new);
    commands.put("load", LoadCommand::new);
    commands.put("export", ExportCommand::new);
    commands.put("keyspace", KeyspaceCommand::create);
    commands.put("index", IndexCommand::create);
    commands.put("consumer", ConsumerCommand::create);
    commands.put("conflicts", ConflictsCommand::create);
    commands.put("staleness", StalenessCommand::new);
    commands.put("admin", AdminCommand::create);
    commands.put("user", UserCommand::create);
    commands.put("cert", CertCommand::create);
    commands.put("bench", BenchCommand::new);
    commands.put("plan", PlanCommand::create);
    commands.put("shell", ShellCommand::new);
    commands.put("completion", CompletionCommand::new);
    commands.put("version", VersionCommand::new);
    return commands;
  }

  private static CommandLine configure(CommandLine kv, Terminal terminal) {
    addHelp(kv);
    var errors = new ErrorReport(terminal);
    var ansi = terminal.colours() ? Help.Ansi.ON : Help.Ansi.OFF;
    return kv.setOut(new PrintWriter(terminal.out(), true, StandardCharsets.UTF_8))
        .setErr(new PrintWriter(terminal.err(), true, StandardCharsets.UTF_8))
        .setColorScheme(Help.defaultColorScheme(ansi))
        // A value may begin with @, which picocli would treat as an argument file.
        .setExpandAtFiles(false)
        .setCaseInsensitiveEnumValuesAllowed(true)
        .registerConverter(Path.class, text -> UserPaths.parse(text, terminal.environment()))
        .setUsageHelpWidth(HELP_WIDTH)
        .setExecutionStrategy(parsed -> execute(terminal, parsed))
        .setParameterExceptionHandler(errors)
        .setExecutionExceptionHandler(errors);
  }

  /**
   * Executes the parsed command. Rejects {@code -h} on a write command that also has positional
   * arguments: it may be the intended value, and printing help would silently skip the write.
   */
  private static int execute(Terminal terminal, ParseResult parsed) {
    ParseResult command = parsed;
    while (command.hasSubcommand()) {
      command = command.subcommand();
    }
    terminal.suggestions().adopt(command);
    if (command.isUsageHelpRequested()
        && command.commandSpec().userObject() instanceof WritingCommand
        && !command.matchedPositionals().isEmpty()) {
      throw new ParameterException(
          command.commandSpec().commandLine(),
          "-h and --help cannot be combined with a key: nothing was written");
    }
    if (!command.isUsageHelpRequested()) {
      checkVariables(terminal, command);
    }
    Startup.await();
    return new CommandLine.RunLast().execute(parsed);
  }

  private static void checkVariables(Terminal terminal, ParseResult command) {
    try {
      new StrayVariables(terminal, command).check();
    } catch (CommandFailed refused) {
      throw new ExecutionException(command.commandSpec().commandLine(), "refused", refused);
    }
  }

  /** Recursively adds {@code --help}, and the default exit code list to commands that have none. */
  private static void addHelp(CommandLine command) {
    CommandSpec spec = command.getCommandSpec();
    spec.addOption(
        OptionSpec.builder("-h", "--help").usageHelp(true).description("Shows this help.").build());
    if (spec.usageMessage().exitCodeList().isEmpty()) {
      Map<String, String> exitCodes = new LinkedHashMap<>();
      for (Exit exit : Exit.values()) {
        exitCodes.put(Integer.toString(exit.code()), exit.meaning());
      }
      spec.usageMessage().exitCodeListHeading("%nExit codes:%n").exitCodeList(exitCodes);
    }
    command.getSubcommands().values().stream()
        .distinct() // an aliased command is listed twice
        .forEach(Kv::addHelp);
  }
}
