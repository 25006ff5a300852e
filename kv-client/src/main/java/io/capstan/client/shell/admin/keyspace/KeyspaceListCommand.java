package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.ring.KeyspaceSize;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code kv keyspace list} command. */
@Command(
    name = "list",
    description = "Lists the keyspaces.",
    footer = {"%nExamples:", "  kv keyspace list", "  kv keyspace list --space"})
final class KeyspaceListCommand implements Callable<Integer> {
  @Mixin private AdminFlags flags = new AdminFlags();

  @Option(
      names = "--space",
      description =
          "Adds the live rows and the bytes of their keys and values, each counted once, and the disk space on all nodes together. A ~ marks an estimate.")
  private boolean space;

  private final Terminal terminal;

  KeyspaceListCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    var keyspaces = flags.ask(terminal, CapstanClient::cluster).keyspaces();
    Map<String, KeyspaceSize> sizes =
        space ? KeyspaceSizes.fetch(terminal, flags, keyspaces) : Map.of();
    if (!sizes.isEmpty() && sizes.values().stream().allMatch(size -> size.nodes() == 0)) {
      terminal.warn("no node reported keyspace sizes; releases 1 and 2 do not");
    }
    KeyspaceText.print(terminal, flags.json(), keyspaces, sizes);
    return Exit.OK.code();
  }
}
