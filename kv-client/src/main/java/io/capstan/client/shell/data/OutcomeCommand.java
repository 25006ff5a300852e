package io.capstan.client.shell.data;

import io.capstan.client.WriteOutcome;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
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
    description = "Finds out what became of a write whose outcome is unknown.",
    footer = {
      "%nExamples:",
      "  kv outcome eJzjYuRgYGBg...   the request id from the message about the write",
      "%nExits with 0 when the write has happened, with 3 when it did not and never will, and with 4",
      "when the cluster does not remember it. With 2 the request id is wrong, with 5 ask again.",
      "%nA write that has not happened when you ask never will, not even if its client still tries.",
      "The cluster remembers a write until its client has been idle for an hour, and forgets it",
      "earlier when the client has given it up. An EVENTUAL keyspace remembers no writes: it can",
      "tell that a put has happened while its row is the latest, and nothing else."
    })
public final class OutcomeCommand implements Callable<Integer> {
  @Mixin private ConnectionFlags connection;

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  @Parameters(
      paramLabel = "REQUEST-ID",
      description = "As the message has it that told of the unknown outcome.")
  private String requestId = "";

  private final Terminal terminal;

  public OutcomeCommand(Terminal terminal) {
    this.terminal = terminal;
    this.connection = new ConnectionFlags();
  }

  @Override
  public Integer call() {
    WriteOutcome outcome =
        connection.use(terminal, client -> client.outcome(requestId).toCompletableFuture().join());
    var answers = new Answers(terminal, json);
    if (outcome instanceof WriteOutcome.Done done) {
      boolean applied = WriteResultText.isApplied(done.result());
      answers.print(
          List.of(),
          fields -> {
            fields.writeStringField("outcome", applied ? "applied" : "not_applied");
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

  private static void print(Answers answers, String name, String text, String reason) {
    answers.print(
        List.of(),
        fields -> {
          fields.writeStringField("outcome", name);
          fields.writeStringField("reason", reason);
        },
        () -> answers.line(text + reason));
  }
}
