package io.capstan.client.shell.data;

import io.capstan.client.WriteOutcome;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.error.CapstanException;
import io.capstan.runtime.Futures;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code kv outcome} command, which looks up the outcome of a write whose response was lost.
 */
@Command(
    name = "outcome",
    description = "Looks up the outcome of a write whose response was lost.",
    footer = {
      "%nExamples:",
      "  kv outcome eJzjYuRgYGBg...   the request id from the write's error message",
      "%nExits with 0 if the write was applied, 3 if it was not and never will be, and 4 if the",
      "cluster has no record of it or refuses the lookup. Exit code 2 means an invalid request id;",
      "on 5, try again.",
      "%nA write that has not been applied by the time you ask never will be, even if its client"
          + " retries.",
      "The cluster remembers a write until its client has been idle for an hour, and forgets it",
      "earlier if the client has abandoned it. An EVENTUAL keyspace records no outcomes: it can",
      "only confirm a put whose row is still the latest."
    })
public final class OutcomeCommand implements Callable<Integer> {
  @Mixin private ConnectionFlags connection = new ConnectionFlags();

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  @Parameters(
      paramLabel = "REQUEST-ID",
      description = "The request id from the error message that reported the unknown outcome.")
  private String requestId = "";

  private final Terminal terminal;

  public OutcomeCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    WriteOutcome outcome = lookUp();
    var answers = new Answers(terminal, json);
    if (outcome instanceof WriteOutcome.Done done) {
      boolean applied = WriteResultText.isApplied(done.result());
      answers.print(
          List.of(),
          fields -> {
            fields.field("outcome", applied ? "applied" : "not_applied");
            WriteResultText.writeTo(fields, done.result());
          },
          () -> answers.line(WriteResultText.describe(done.result())));
      return (applied ? Exit.OK : Exit.REFUSED).code();
    }
    if (outcome instanceof WriteOutcome.Never never) {
      print(answers, "not_applied", "not applied, and never will be: ", never.reason());
      return Exit.REFUSED.code();
    }
    print(answers, "unknown", "unknown: ", ((WriteOutcome.Unknown) outcome).reason());
    return Exit.UNKNOWN.code();
  }

  /** Returns the outcome. Never fails with exit code 3, on which scripts repeat the write. */
  private WriteOutcome lookUp() {
    try {
      return connection.use(
          terminal, client -> client.outcome(requestId).toCompletableFuture().join());
    } catch (RuntimeException e) {
      if (Futures.unwrap(e) instanceof CapstanException refusal
          && refusal.failure().exitCode() == Exit.REFUSED.code()) {
        throw CommandFailed.lookupRefused(refusal);
      }
      throw e;
    }
  }

  private static void print(Answers answers, String name, String text, String reason) {
    answers.print(
        List.of(),
        fields -> fields.field("outcome", name).field("reason", reason),
        () -> answers.line(text + reason));
  }
}
