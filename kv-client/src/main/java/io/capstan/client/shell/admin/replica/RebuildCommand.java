package io.capstan.client.shell.admin.replica;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.output.OperationText;
import io.capstan.runtime.Poll;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.LongOperation;
import io.capstan.v1.ShardStatus;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv admin rebuild} command, which restores a node's STRONG replicas from peers. */
@Command(
    name = "rebuild",
    description = {
      "Replaces a node's replicas of STRONG shards with snapshots from other nodes.",
      "",
      "Use it for a replica that has diverged (see kv admin digest). The shard stays available",
      "while a majority of its other replicas is up. If the command is interrupted, the node",
      "finishes the current snapshot transfer."
    },
    footer = {"%nExamples:", "  kv admin rebuild n2", "  kv admin rebuild n2 --shard 0"})
public final class RebuildCommand implements Callable<Integer> {
  private static final int POLLS_PER_LINE = 50;

  @Mixin private AdminFlags flags = new AdminFlags();

  @Parameters(paramLabel = "NODE", description = "The node whose replicas are replaced.")
  private String node = "";

  @Option(
      names = "--shard",
      paramLabel = "SHARD",
      description = "Only this shard. Default: all of the node's shards, one at a time.")
  private @Nullable Integer shard;

  private final Terminal terminal;
  private long uptimeMillis;
  private List<LongOperation> operations = List.of();

  public RebuildCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    List<Integer> wanted =
        shard != null
            ? List.of(shard)
            : flags
                .ask(terminal, client -> client.admin().nodeStatus(node))
                .getShardsList()
                .stream()
                .map(ShardStatus::getShard)
                .toList();
    for (int shardId : wanted) {
      rebuild(shardId);
    }
    return Exit.OK.code();
  }

  private void rebuild(int shardId) {
    String from = flags.ask(terminal, client -> client.admin().rebuild(node, shardId));
    terminal.say("fetching a snapshot of shard " + shardId + " from " + from);
    ShardStatus status = status(shardId);
    for (int polls = 1; status.hasCopiedBytes(); polls++) {
      if (polls % POLLS_PER_LINE == 0) {
        if (operations
            .isEmpty()) { // The node is installing the snapshot, or runs an earlier release.
          terminal.say("shard %d: %d MiB".formatted(shardId, status.getCopiedBytes() >> 20));
        }
        OperationText.lines(node, operations).forEach(terminal::say);
      }
      if (!Poll.system().pause()) {
        throw CommandFailed.unavailable(
            "interrupted", "the snapshot transfer continues on the node; see: kv admin node list");
      }
      status = status(shardId);
    }
    if (!status.getCopyFailure().isEmpty()) {
      throw CommandFailed.unavailable(
          "shard " + shardId + " was not replaced: " + status.getCopyFailure(),
          "the replica is unchanged; try again, or see the node's log");
    }
    if (flags.json()) {
      JsonWriter.print(terminal.out(), json -> json.field("shard", shardId).field("from", from));
    } else {
      terminal.out().println("shard " + shardId + " of " + node + " is replaced");
    }
  }

  /**
   * Returns the shard's status. Fails if the node has restarted, which loses the transfer's
   * outcome.
   */
  private ShardStatus status(int shardId) {
    GetNodeStatusResponse answer =
        flags.ask(terminal, (CapstanClient client) -> client.admin().nodeStatus(node));
    if (answer.getUptimeMillis() < uptimeMillis) {
      throw CommandFailed.unavailable(
          "%s restarted, and shard %d may not have been replaced".formatted(node, shardId),
          "run the same command again, unless kv admin node list shows that the transfer has resumed");
    }
    uptimeMillis = answer.getUptimeMillis();
    operations = answer.getOperationsList();
    return answer.getShardsList().stream()
        .filter(status -> status.getShard() == shardId)
        .findFirst()
        .orElse(ShardStatus.getDefaultInstance());
  }
}
