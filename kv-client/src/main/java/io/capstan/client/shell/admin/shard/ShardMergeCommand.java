package io.capstan.client.shell.admin.shard;

import io.capstan.client.shell.Terminal;
import io.capstan.v1.ChangeShardsRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The {@code kv admin shard merge} command. */
@Command(
    name = "merge",
    description = "Merges two shards with adjacent slices into the one with the lower ID.",
    footer = {"%nExamples:", "  kv admin shard merge 0 1 --plan", ShardChangeCommand.EXIT_CODES})
final class ShardMergeCommand extends ShardChangeCommand {
  @Parameters(index = "0", paramLabel = "SHARD", description = "The ID of one shard.")
  private int shard;

  @Parameters(
      index = "1",
      paramLabel = "OTHER",
      description = "The ID of a neighbor in kv admin shard list.")
  private int other;

  ShardMergeCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  void fill(ChangeShardsRequest.Builder request) {
    request.getMergeBuilder().setShard(shardId(shard)).setOther(shardId(other));
  }
}
