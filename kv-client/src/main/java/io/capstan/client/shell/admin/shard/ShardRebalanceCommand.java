package io.capstan.client.shell.admin.shard;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.ring.ShardLayout;
import io.capstan.v1.ChangeShardsRequest;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code kv admin shard rebalance} command. */
@Command(
    name = "rebalance",
    description = {
      "Divides STRONG data into equal shards, and spreads them over the nodes.",
      "",
      "It does not wait for the shard policy. It follows weights and zones, and",
      "changes nothing if the shards are already balanced."
    },
    footer = {
      "%nExamples:",
      "  kv admin shard rebalance --plan",
      "  kv admin shard rebalance --shards 3",
      ShardChangeCommand.EXIT_CODES
    })
final class ShardRebalanceCommand extends ShardChangeCommand {
  @Option(
      names = "--shards",
      paramLabel = "N",
      description = "The number of shards, up to 64. Default: one per node that holds data.")
  private @Nullable Integer shards;

  ShardRebalanceCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  void fill(ChangeShardsRequest.Builder request) {
    if (shards != null) {
      CommandFailed.requireRange(
          "--shards", shards, 1, ShardLayout.SHARDS_MAX, "omit it for one shard per node");
    }
    request.getRebalanceBuilder().setShards(shards == null ? 0 : shards);
  }
}
