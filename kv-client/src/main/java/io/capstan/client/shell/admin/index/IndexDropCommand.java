package io.capstan.client.shell.admin.index;

import io.capstan.client.Admin;
import io.capstan.client.shell.Confirmation;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.output.Bytes;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.util.JsonWriter;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv index drop} command. */
@Command(
    name = "drop",
    description = "Drops an index, or cancels its build. The rows stay, and queries of it fail.",
    footer = {"%nExamples:", "  kv index drop orders by-status --yes"})
final class IndexDropCommand implements Callable<Integer> {
  @Mixin private AdminFlags flags = new AdminFlags();

  @Parameters(index = "0", paramLabel = "KEYSPACE", description = "The keyspace.")
  private String keyspace = "";

  @Parameters(index = "1", paramLabel = "INDEX", description = "The name of the index.")
  private String name = "";

  @Option(names = "--yes", description = "Confirms the change.")
  private boolean confirmed;

  @Option(names = "--if-exists", description = "Succeeds if the keyspace has no such index.")
  private boolean ifExists;

  private final Terminal terminal;

  IndexDropCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    String consequence =
        Bytes.visible(
            "queries of index \"%s\" in \"%s\" would fail until it is built again"
                .formatted(name, keyspace));
    if (!confirmed && !Confirmation.given(terminal, consequence, "Drop it?")) {
      terminal.say("nothing was dropped");
      return Exit.REFUSED.code();
    }
    boolean existed = flags.ask(terminal, client -> drop(client.admin()));
    if (flags.json()) {
      JsonWriter.print(
          terminal.out(),
          json -> json.field("keyspace", keyspace).field(existed ? "dropped" : "absent", name));
    } else {
      String text = existed ? "dropped index %s of %s" : "there is no index %s in %s";
      terminal.out().println(text.formatted(Bytes.visible(name), keyspace));
    }
    return Exit.OK.code();
  }

  private CompletionStage<Boolean> drop(Admin admin) {
    return admin
        .dropIndex(keyspace, name, admin.deadline())
        .thenApply(done -> true)
        .exceptionally(thrown -> {
          CapstanException cause = CapstanException.from(thrown);
          if (ifExists && cause.failure() == Failure.INDEX_UNKNOWN) {
            return false;
          }
          throw cause;
        });
  }
}
