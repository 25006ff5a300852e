package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.v1.Keyspace;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code kv keyspace describe} command. */
@Command(
    name = "describe",
    description = "Shows one keyspace, with its rows, bytes and disk space.",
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
    return Exit.OK.code();
  }
}
