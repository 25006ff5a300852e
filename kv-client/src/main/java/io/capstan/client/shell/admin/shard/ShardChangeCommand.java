package io.capstan.client.shell.admin.shard;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.admin.NodeAnswers;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.ChangeShardsResponse;
import io.capstan.v1.Migration;
import io.capstan.v1.Shard;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Base class for commands that migrate slices. Prints the plan and waits for it. */
abstract class ShardChangeCommand implements Callable<Integer> {
  static final String EXIT_CODES =
      "%nExits with 2 if the change is invalid, with 3 if it is canceled, and with 5 if a shard has"
          + " no reachable majority.";

  @Mixin private AdminFlags flags = new AdminFlags();

  @Option(names = "--plan", description = "Shows the plan without changing anything.")
  private boolean planOnly;

  @Option(
      names = "--pin",
      paramLabel = "KEYSPACE",
      split = ",",
      description =
          "Keeps these keyspaces in the initial shards. Possible only while every"
              + " slice is in its initial shard.")
  private List<String> pins = new ArrayList<>();

  @Option(
      names = "--no-wait",
      description = "Returns once the change has started; it continues in the background.")
  private boolean noWait;

  private final Terminal terminal;

  ShardChangeCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  /** Sets the kind of change and its arguments. */
  abstract void fill(ChangeShardsRequest.Builder request);

  static int shardId(int id) {
    if (id < 0) {
      throw CommandFailed.usage("there is no shard " + id, "see: kv admin shard list");
    }
    return id;
  }

  /** Sends a request, unless the cluster runs a release that cannot change shards. */
  static ChangeShardsResponse send(
      AdminFlags flags, Terminal terminal, ChangeShardsRequest request) {
    if (flags.ask(terminal, CapstanClient::cluster).toProto().getReplication() == 0) {
      throw CommandFailed.refused(
          "the node runs an earlier release, in which the shards are fixed",
          "upgrade all nodes, then run: kv admin upgrade --finish");
    }
    try {
      return flags.ask(terminal, client -> client.admin().changeShards(request));
    } catch (CompletionException | CapstanException e) {
      if (request.getPlanOnly() && CapstanException.from(e).failure() == Failure.OUTCOME_UNKNOWN) {
        throw CommandFailed.unavailable(
            "no plan arrived in time, and nothing was changed",
            "nodes may be down; see kv admin node list, or raise --timeout");
      }
      throw e;
    }
  }

  @Override
  public final Integer call() {
    ChangeShardsRequest.Builder request = ChangeShardsRequest.newBuilder().addAllPin(pins);
    fill(request);
    ChangeShardsResponse plan = send(flags, terminal, request.setPlanOnly(true).build());
    new ShardPlanText(plan, request.build(), flags.ask(terminal, NodeAnswers::statuses))
        .print(terminal, flags.json());
    if (planOnly) {
      return Exit.OK.code();
    }
    ChangeShardsResponse started = send(flags, terminal, request.setPlanOnly(false).build());
    if (!noWait) {
      await(started);
    }
    return Exit.OK.code();
  }

  private void await(ChangeShardsResponse started) {
    ShardLayout layout;
    try {
      layout = new MoveProgress(flags, terminal).await(started.getEpoch()).layout();
    } catch (CompletionException | CapstanException e) {
      // Repeating a split would split the shard again.
      terminal.warn("the change has started and continues; see: kv admin shard list --wait");
      throw e;
    }
    if (!started.getMigrationsList().stream().allMatch(each -> hasArrived(each, layout))) {
      throw CommandFailed.refused(
          "the change was canceled or overridden; migrations that had finished remain in effect",
          "see kv admin shard list, and run the command again if it is still wanted");
    }
    if (!flags.json()) {
      terminal.out().println("done");
    }
  }

  private static boolean hasArrived(Migration migration, ShardLayout layout) {
    Shard target = layout.find(migration.getTarget());
    return target != null && SliceRanges.contains(SliceRanges.of(target), migration.getSlices());
  }
}
