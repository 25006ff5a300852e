package io.capstan.client.shell.interactive;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.data.TransactionStep;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.ExecutionException;
import picocli.CommandLine.IExecutionStrategy;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * The execution strategy inside a transaction. It refuses every command and option that is not
 * known to be safe there.
 */
record TransactionGuard(ShellTransaction transaction, IExecutionStrategy ordinary)
    implements IExecutionStrategy {
  /** The commands that are allowed besides steps. */
  private static final Set<String> CONTROLS =
      Set.of(
          "begin",
          "commit",
          "rollback",
          "use",
          "timing",
          "history",
          "clear",
          "help",
          "version",
          "exit");

  @Override
  public int execute(ParseResult parsed) {
    ParseResult command = parsed.subcommand();
    if (command == null
        || CONTROLS.contains(command.commandSpec().name())
        || parsed.asCommandLineList().stream().anyMatch(CommandLine::isUsageHelpRequested)) {
      return ordinary.execute(parsed);
    }
    try {
      return step(command).runIn(transaction.steps());
    } catch (RuntimeException e) {
      throw new ExecutionException(command.commandSpec().commandLine(), e.toString(), e);
    }
  }

  private static TransactionStep step(ParseResult command) {
    String name = command.commandSpec().name();
    if (!(command.commandSpec().userObject() instanceof TransactionStep step)) {
      throw unsupported(name);
    }
    for (OptionSpec option : command.matchedOptions()) {
      if (!TransactionStep.OPTIONS.contains(option.longestName())
          && !step.ownOptions().contains(option.longestName())) {
        throw unsupported(name + " " + option.longestName());
      }
    }
    return step;
  }

  private static CommandFailed unsupported(String command) {
    return CommandFailed.usage(
        command + " cannot be part of a transaction, and was not run",
        "a transaction can scan, and get, put, incr and del single keys, always at level strong; see: help begin");
  }
}
