package io.capstan.client.shell.interactive;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.util.JsonWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The shell's {@code begin}, {@code commit} and {@code rollback} commands. */
abstract class TransactionCommand implements Callable<Integer> {
  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  private final Terminal terminal;
  private final Runnable action;
  private final String result;

  private TransactionCommand(Terminal terminal, Runnable action, String result) {
    this.terminal = terminal;
    this.action = action;
    this.result = result;
  }

  @Override
  public Integer call() {
    action.run();
    if (json) {
      JsonWriter.print(
          terminal.out(), fields -> fields.field("transaction", result.replace(' ', '_')));
    } else {
      terminal.out().println(result);
    }
    return Exit.OK.code();
  }

  @Command(
      name = "begin",
      description = "Starts a transaction over any keys of STRONG keyspaces without history.",
      footer = {
        "%nExamples:",
        "  begin",
        "  get ann",
        "  put ann 70",
        "  put 1042 'ann pays 30' -k orders",
        "  scan ann/ --count -k orders     the commit fails if this range has changed",
        "  incr stock -1 --min 0           the commit fails if the stock has run out",
        "  commit",
        "%nA transaction can scan ranges, and get, put, incr and del single keys, with -k, --json,",
        "--ttl, --file, --key-hex and --key-base64. Its reads see its own writes. It locks nothing",
        "before its commit, and lasts at most 10 minutes.",
        "%nAfter any error other than an absent row, the transaction can only be rolled back."
      })
  static final class Begin extends TransactionCommand {
    Begin(Terminal terminal, ShellTransaction transaction, ShellConnection connection) {
      super(terminal, () -> transaction.begin(connection.beginTransaction()), "started");
    }
  }

  @Command(
      name = "commit",
      description = "Applies all writes of the transaction, unless what it read has changed.",
      footer = {
        "%nExamples:",
        "  commit",
        "%nThe transaction ends even if the commit fails. After a conflict (exit code 3), begin again.",
        "After an unknown outcome (exit code 4), first run: outcome REQUEST-ID"
      })
  static final class Commit extends TransactionCommand {
    Commit(Terminal terminal, ShellTransaction transaction) {
      super(terminal, () -> transaction.endForCommit().commit(), "committed");
    }
  }

  @Command(
      name = "rollback",
      description = "Ends the transaction and discards its writes.",
      footer = {"%nExamples:", "  rollback"})
  static final class Rollback extends TransactionCommand {
    Rollback(Terminal terminal, ShellTransaction transaction) {
      super(terminal, transaction::end, "rolled back");
    }
  }
}
