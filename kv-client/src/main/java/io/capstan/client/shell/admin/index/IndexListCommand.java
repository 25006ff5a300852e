package io.capstan.client.shell.admin.index;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.v1.IndexStatus;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code kv index list} command. */
@Command(
    name = "list",
    description = {
      "Lists indexes with their states and sizes.",
      "",
      "SKIPPED counts the rows that lack a field or are not JSON, and OVERSIZED those whose",
      "fields are too large. Queries return neither."
    },
    footer = {"%nExamples:", "  kv index list", "  kv index list orders --json"})
final class IndexListCommand implements Callable<Integer> {
  @Mixin private AdminFlags flags = new AdminFlags();

  @Parameters(
      arity = "0..1",
      paramLabel = "KEYSPACE",
      description = "The keyspace; default: all that you may read.")
  private String keyspace = "";

  private final Terminal terminal;

  IndexListCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    List<IndexStatus> indexes =
        flags.ask(
            terminal, client -> client.admin().listIndexes(keyspace, client.admin().deadline()));
    if (flags.json()) {
      indexes.forEach(index -> IndexText.printJson(terminal.out(), index));
    } else if (indexes.isEmpty()) {
      terminal.say("there are no indexes; see: kv index create --help");
    } else {
      IndexText.printTable(terminal.out(), indexes);
    }
    indexes.stream()
        .flatMap(index -> index.getSilentShardsList().stream())
        .distinct()
        .sorted()
        .forEach(shard ->
            terminal.warn(
                "the leader of shard %d has not reported; see: kv status".formatted(shard)));
    return Exit.OK.code();
  }
}
