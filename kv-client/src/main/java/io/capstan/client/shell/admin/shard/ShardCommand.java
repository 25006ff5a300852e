package io.capstan.client.shell.admin.shard;

import io.capstan.client.shell.CommandGroup;
import io.capstan.client.shell.Terminal;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The {@code kv admin shard} command group. */
@Command(
    name = "shard",
    description = {
      "Lists, splits and merges the shards of STRONG keyspaces while they serve requests.",
      "",
      "Each change prints its plan and its progress. If interrupted, the change continues;",
      "kv admin shard list --wait resumes waiting. With --plan, the command changes nothing."
    },
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "%nExamples:",
      "  kv admin shard list                  how large and how busy is each shard?",
      "  kv admin shard policy                will the shards change automatically?",
      "  kv admin shard rebalance --plan      how would the data spread over all nodes?",
      "  kv admin shard split 0 --pin ledger  splits shard 0, but keeps ledger whole",
      "  kv admin shard merge 0 1             merges shard 1 into shard 0"
    })
public final class ShardCommand extends CommandGroup {
  private ShardCommand() {}

  public static CommandLine create(Terminal terminal) {
    return new CommandLine(new ShardCommand())
        .addSubcommand(new ShardCancelCommand(terminal))
        .addSubcommand(new ShardListCommand(terminal))
        .addSubcommand(new ShardMergeCommand(terminal))
        .addSubcommand(new ShardPolicyCommand(terminal))
        .addSubcommand(new ShardRebalanceCommand(terminal))
        .addSubcommand(new ShardSplitCommand(terminal));
  }
}
