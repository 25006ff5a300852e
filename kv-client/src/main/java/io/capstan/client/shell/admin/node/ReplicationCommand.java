package io.capstan.client.shell.admin.node;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.admin.shard.MoveProgress;
import io.capstan.util.JsonWriter;
import io.capstan.v1.ChangeNodesResponse;
import io.capstan.v1.SetReplicationRequest;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv admin replication} command, which shows or changes the replication factor. */
@Command(
    name = "replication",
    description = "Shows or changes the number of replicas of every shard and slice.",
    footer = {
      "%nExamples:",
      "  kv admin replication",
      "  kv admin replication 5 --plan",
      "  kv admin replication 3 --yes"
    })
public final class ReplicationCommand implements Callable<Integer> {
  private static final int REPLICATION_MAX = 7;

  @Mixin private AdminFlags flags = new AdminFlags();

  @Parameters(arity = "0..1", paramLabel = "N", description = "The new factor, from 1 to 7.")
  private @Nullable Integer wanted;

  @Option(names = "--plan", description = "Shows the planned moves without making them.")
  private boolean planOnly;

  @Option(names = "--yes", description = "Confirms a change that deletes replicas.")
  private boolean confirmed;

  @Option(
      names = "--no-wait",
      description = "Returns once the moves are planned; they continue in the background.")
  private boolean noWait;

  private final Terminal terminal;

  public ReplicationCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (wanted == null) {
      print(current());
    } else {
      CommandFailed.requireRange(
          "the replication factor", wanted, 1, REPLICATION_MAX, "see: kv admin replication --help");
      change(wanted);
    }
    return Exit.OK.code();
  }

  private Redundancy current() {
    Redundancy current = Redundancy.of(flags.ask(terminal, CapstanClient::cluster).toProto());
    if (current.factor() == 0) {
      throw CommandFailed.refused(
          "the node runs an earlier release, in which the replication factor is fixed",
          "upgrade all nodes, then run: kv admin upgrade --finish");
    }
    return current;
  }

  private void change(int factor) {
    Redundancy before = current();
    boolean unconfirmed = before.losesReplicasAt(factor) && !confirmed && !planOnly;
    SetReplicationRequest request =
        SetReplicationRequest.newBuilder()
            .setReplication(factor)
            .setPlanOnly(planOnly || unconfirmed)
            .build();
    ChangeNodesResponse planned =
        flags.ask(terminal, client -> client.admin().setReplication(request));
    MoveProgress progress = new MoveProgress(flags, terminal);
    progress.show(planned);
    before.warnings(factor).forEach(terminal::warn);
    if (unconfirmed) {
      throw CommandFailed.usage(
          "lowering the replication factor deletes replicas; nothing was changed",
          "to confirm it: kv admin replication %d --yes".formatted(factor));
    }
    if (!planOnly && !noWait) {
      finish(factor, Redundancy.of(progress.await(planned.getEpoch()).toProto()));
    }
  }

  private void finish(int factor, Redundancy after) {
    if (after.factor() != factor) {
      throw CommandFailed.refused(
          "a later change set the replication factor to %d".formatted(after.factor()),
          "run the command again if it is still wanted");
    }
    print(after);
  }

  private void print(Redundancy redundancy) {
    if (!flags.json()) {
      terminal.out().println(redundancy.describe());
      return;
    }
    JsonWriter.print(
        terminal.out(),
        json ->
            json.field("replication", redundancy.factor())
                .field("replicas_min", redundancy.least())
                .field("replicas_max", redundancy.most())
                .field("failures_tolerated", redundancy.failuresTolerated()));
  }
}
