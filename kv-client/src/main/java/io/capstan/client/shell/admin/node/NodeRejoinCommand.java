package io.capstan.client.shell.admin.node;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.util.JsonWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code kv admin node rejoin} command, which readmits a member that lost its disk. */
@Command(
    name = "rejoin",
    description = {
      "Allows a node that has lost its data directory to rejoin once with an empty one.",
      "",
      "Start the node afterwards with its usual command. It fetches its data from the other nodes,",
      "and is ready when it has all of it. Its old directory can never be used again."
    },
    footer = {"%nExamples:", "  kv admin node rejoin n3"})
final class NodeRejoinCommand implements Callable<Integer> {
  @Mixin private AdminFlags flags = new AdminFlags();

  @Parameters(index = "0", paramLabel = "NODE", description = "The id of the node.")
  private String node = "";

  private final Terminal terminal;

  NodeRejoinCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    flags.ask(terminal, client -> client.admin().allowRejoin(node));
    if (flags.json()) {
      JsonWriter.print(terminal.out(), json -> json.field("may_rejoin", node));
    } else {
      String next =
          terminal.advice("start it with an empty directory, and watch kv admin node list");
      terminal.out().println(node + " may rejoin: " + next);
    }
    return Exit.OK.code();
  }
}
