package io.capstan.client.shell.admin.shard;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.ring.Token;
import io.capstan.v1.ChangeShardsRequest;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv admin shard split} command. */
@Command(
    name = "split",
    description = "Migrates the upper half of a shard's slices to a new or empty shard.",
    footer = {
      "%nExamples:",
      "  kv admin shard split 0 --plan",
      "  kv admin shard split 0 --at 64 --pin ledger",
      ShardChangeCommand.EXIT_CODES
    })
final class ShardSplitCommand extends ShardChangeCommand {
  @Parameters(paramLabel = "SHARD", description = "The ID of the shard.")
  private int shard;

  @Option(
      names = "--at",
      paramLabel = "SLICE",
      description = "The first slice that migrates. Default: the middle one.")
  private @Nullable Integer at;

  ShardSplitCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  void fill(ChangeShardsRequest.Builder request) {
    request.getSplitBuilder().setShard(shardId(shard));
    if (at != null) {
      CommandFailed.requireRange("--at", at, 1, Token.SLICES - 1, "see: kv admin shard list");
      request.getSplitBuilder().setAtSlice(at);
    }
  }
}
