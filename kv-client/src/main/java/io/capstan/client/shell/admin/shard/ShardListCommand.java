package io.capstan.client.shell.admin.shard;

import io.capstan.client.routing.MovesLeft;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.admin.NodeAnswers;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.Table;
import io.capstan.ring.ShardUsages;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Migration;
import io.capstan.v1.MigrationProgress;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardUsage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code kv admin shard list} command. */
@Command(
    name = "list",
    description = "Lists the shards in slice order, with their size, load and migrations.",
    footer = {"%nExamples:", "  kv admin shard list", "  kv admin shard list --wait --json"})
final class ShardListCommand implements Callable<Integer> {
  @Mixin private AdminFlags flags = new AdminFlags();

  @Option(names = "--wait", description = "First waits for all migrations and replica moves.")
  private boolean await;

  private final Terminal terminal;

  /** A shard with its leader, which may be empty, and its usage if any replica responded. */
  private record Line(Shard shard, String leader, Optional<ShardUsage> usage) {}

  ShardListCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (await) {
      new MoveProgress(flags, terminal).await(0);
    }
    NodeAnswers<GetNodeStatusResponse> nodes = flags.ask(terminal, NodeAnswers::statuses);
    nodes.warnOfUnresponsive(terminal);
    Map<Integer, ShardUsage> usages = ShardUsages.of(nodes.responses().values());
    List<Line> lines =
        ShardText.inSliceOrder(nodes.view().shards()).stream()
            .map(shard ->
                new Line(
                    shard,
                    ShardText.leader(ShardText.replicas(shard.getId(), nodes)),
                    Optional.ofNullable(usages.get(shard.getId()))))
            .toList();
    if (flags.json()) {
      lines.forEach(line -> JsonWriter.print(terminal.out(), json -> write(json, line, nodes)));
    } else {
      printTable(lines);
      printMigrations(nodes);
    }
    return Exit.OK.code();
  }

  private void printTable(List<Line> lines) {
    var table = new Table("SHARD", "SLICES", "LEADER", "REPLICAS", "SIZE", "PINNED", "REQUESTS/S");
    for (Line line : lines) {
      table.row(
          line.shard().getId(),
          ShardText.slices(line.shard()),
          line.leader().isEmpty() ? "-" : line.leader(),
          String.join(" ", line.shard().getReplicasList()),
          line.usage().map(usage -> ByteSizes.text(usage.getLiveBytes())).orElse("-"),
          line.usage().map(usage -> ByteSizes.text(usage.getPinnedBytes())).orElse("-"),
          line.usage().map(usage -> Long.toString(Math.round(usage.getRequestRate()))).orElse("-"));
    }
    table.print(terminal.out());
  }

  private void printMigrations(NodeAnswers<GetNodeStatusResponse> nodes) {
    nodes
        .view()
        .toProto()
        .getMigrationsList()
        .forEach(each -> terminal.out().println(ShardText.describe(each, nodes)));
    MovesLeft left = nodes.view().movesLeft();
    terminal.out().println(left.none() ? "no migrations in progress" : left.toString());
  }

  private static void write(JsonWriter json, Line line, NodeAnswers<GetNodeStatusResponse> nodes) {
    int id = line.shard().getId();
    ShardText.write(json, line.shard());
    json.field("leader", line.leader()).field("initial", nodes.view().layout().isInitial(id));
    if (line.usage().isPresent()) {
      json.field("live_bytes", line.usage().get().getLiveBytes())
          .field("pinned_bytes", line.usage().get().getPinnedBytes())
          .field("requests_per_second", Math.round(line.usage().get().getRequestRate()));
    }
    List<Migration> outgoing =
        nodes.view().toProto().getMigrationsList().stream()
            .filter(each -> each.getSource() == id)
            .toList();
    json.objects("migrations", outgoing, (out, each) -> write(out, each, nodes));
  }

  private static void write(
      JsonWriter json, Migration migration, NodeAnswers<GetNodeStatusResponse> nodes) {
    MigrationProgress progress = ShardText.progress(migration, nodes);
    ShardText.write(json, migration);
    json.field("state", ShardText.state(migration, nodes.view()))
        .field("copied_bytes", progress.getCopiedBytes())
        .field("failure", progress.getFailure());
  }
}
