package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Keyspace;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv keyspace alter} command. */
@Command(
    name = "alter",
    description = "Changes the given options of a keyspace and leaves the others unchanged.",
    footer = {
      "%nExamples:",
      "  kv keyspace alter orders --default-level strong",
      "  kv keyspace alter orders --feed 24h",
      "  kv keyspace alter ledger --pin"
    })
final class KeyspaceAlterCommand implements Callable<Integer> {
  @Mixin private AdminFlags flags = new AdminFlags();

  @Mixin private KeyspaceFlags options = new KeyspaceFlags();

  @Parameters(paramLabel = "NAME", description = "The keyspace.")
  private String name = "";

  @Option(
      names = "--pin",
      description =
          "STRONG, permanent: keeps the rows in the initial shards when those are split. Possible"
              + " only while every slice is in its initial shard.")
  private boolean pin;

  private final Terminal terminal;

  KeyspaceAlterCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    AlterKeyspaceRequest change = options.change(name).toBuilder().setPin(pin).build();
    if (change.equals(AlterKeyspaceRequest.newBuilder().setName(name).build())) {
      throw CommandFailed.usage(
          "no option to change was given",
          "give at least one option; see kv keyspace alter --help");
    }
    Keyspace changed = flags.ask(terminal, client -> client.admin().alterKeyspace(change));
    KeyspaceFlags.requireJournal(change, changed);
    KeyspaceText.print(terminal, flags.json(), List.of(changed));
    return Exit.OK.code();
  }
}
