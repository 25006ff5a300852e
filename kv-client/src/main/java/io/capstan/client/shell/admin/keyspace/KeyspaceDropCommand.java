package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.util.JsonWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv keyspace drop} command. */
@Command(
    name = "drop",
    description = "Permanently drops a keyspace with all its rows, and revokes all grants on it.",
    footer = {"%nExamples:", "  kv keyspace drop orders --yes"})
final class KeyspaceDropCommand implements Callable<Integer> {
  @Mixin private AdminFlags flags = new AdminFlags();

  @Parameters(paramLabel = "NAME", description = "The keyspace.")
  private String name = "";

  @Option(names = "--yes", description = "Confirms the change.")
  private boolean confirmed;

  @Option(names = "--if-exists", description = "Succeeds if there is no such keyspace.")
  private boolean ifExists;

  private final Terminal terminal;

  KeyspaceDropCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (!confirmed) {
      throw CommandFailed.usage(
          "all rows of \"" + name + "\" would be lost",
          "to confirm it: kv keyspace drop " + name + (ifExists ? " --if-exists" : "") + " --yes");
    }
    boolean existed =
        flags.ask(
            terminal,
            client ->
                ifExists
                    ? client.admin().dropKeyspaceIfExists(name, client.admin().deadline())
                    : client.admin().dropKeyspace(name).thenApply(done -> true));
    if (flags.json()) {
      JsonWriter.print(terminal.out(), json -> json.field(existed ? "dropped" : "absent", name));
    } else {
      terminal.out().println(existed ? "dropped " + name : "there is no keyspace " + name);
    }
    return Exit.OK.code();
  }
}
