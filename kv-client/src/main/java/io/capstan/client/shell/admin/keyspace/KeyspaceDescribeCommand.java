package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.admin.index.IndexText;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.Keyspace;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code kv keyspace describe} command. */
@Command(
    name = "describe",
    description = "Shows one keyspace, with its rows, bytes, disk space and indexes.",
    footer = {"%nExamples:", "  kv keyspace describe orders"})
final class KeyspaceDescribeCommand implements Callable<Integer> {
  @Mixin private AdminFlags flags = new AdminFlags();

  @Parameters(paramLabel = "NAME", description = "The keyspace.")
  private String name = "";

  private final Terminal terminal;

  KeyspaceDescribeCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    ClusterView view = flags.ask(terminal, CapstanClient::cluster);
    Keyspace keyspace = KeyspaceText.require(view, name);
    KeyspaceText.print(
        terminal,
        flags.json(),
        List.of(keyspace),
        KeyspaceSizes.fetch(terminal, flags, List.of(keyspace)));
    if (!flags.json()) {
      for (IndexDefinition index : keyspace.getIndexes().getIndexesList()) {
        terminal.out().println("index " + IndexText.definition(index));
      }
    }
    return Exit.OK.code();
  }
}
