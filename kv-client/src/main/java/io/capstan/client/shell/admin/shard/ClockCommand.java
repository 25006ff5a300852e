package io.capstan.client.shell.admin.shard;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.admin.NodeAnswers;
import io.capstan.client.shell.output.Table;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.ShardStatus;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code kv admin clock} command, which repairs shard time that a faulty clock advanced. */
@Command(
    name = "clock",
    description = {
      "Shows how far the time of each STRONG shard is ahead of the clocks.",
      "",
      "TTLs and leases use shard time, which is monotonic. After a faulty clock has advanced it"
          + " into",
      "the future, nothing expires until the clocks catch up. Correct the clocks, then use --reset."
    },
    footer = {"%nExamples:", "  kv admin clock", "  kv admin clock --reset"})
public final class ClockCommand implements Callable<Integer> {
  @Mixin private AdminFlags flags = new AdminFlags();

  @Option(
      names = "--reset",
      description = "Resumes the expiry of TTLs and leases. Expired data is not restored.")
  private boolean reset;

  private final Terminal terminal;

  public ClockCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (reset) {
      flags.ask(terminal, client -> client.admin().resetShardTime());
      terminal.say("shard time advances with the clocks again");
    }
    NodeAnswers<GetNodeStatusResponse> nodes =
        flags.ask(terminal, client -> NodeAnswers.ask(client, client.admin()::nodeStatus));
    nodes.reportUnresponsive(terminal);
    Map<Integer, ShardStatus> latest = new TreeMap<>();
    nodes.responses().values().stream()
        .flatMap(node -> node.getShardsList().stream())
        .forEach(shard ->
            latest.merge(
                shard.getShard(),
                shard,
                (a, b) -> a.getAppliedIndex() >= b.getAppliedIndex() ? a : b));
    if (flags.json()) {
      latest.values().forEach(this::printJson);
    } else {
      Table table = new Table("SHARD", "AHEAD BY");
      latest.forEach((id, shard) ->
          table.row(id, String.format(Locale.ROOT, "%,d s", shard.getTimeAheadMillis() / 1000)));
      table.print(terminal.out());
    }
    return Exit.OK.code();
  }

  private void printJson(ShardStatus shard) {
    JsonWriter.print(
        terminal.out(),
        json ->
            json.field("shard", shard.getShard())
                .field("ahead_millis", shard.getTimeAheadMillis()));
  }
}
