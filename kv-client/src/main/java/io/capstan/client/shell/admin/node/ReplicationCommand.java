package io.capstan.client.shell.admin.node;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.admin.shard.MoveProgress;
import io.capstan.util.JsonWriter;
import io.capstan.v1.ChangeNodesResponse;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Region;
import io.capstan.v1.SetReplicationRequest;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv admin replication} command, which shows or changes the numbers of replicas. */
@Command(
    name = "replication",
    description = {
      "Shows or changes the number of replicas of every shard and slice.",
      "",
      "REGION=N sets a region's replicas of EVENTUAL keyspaces, and 0 retires them. Other regions",
      "keep their counts. Once there are counts, the factor applies only to STRONG keyspaces."
    },
    footer = {
      "%nExamples:",
      "  kv admin replication",
      "  kv admin replication 5 --plan",
      "  kv admin replication 3 --yes",
      "  kv admin replication eu=3,us=3 --plan",
      "  kv admin replication ap=0 --yes"
    })
public final class ReplicationCommand implements Callable<Integer> {
  static final int REPLICATION_MAX = 7;

  @Mixin private AdminFlags flags = new AdminFlags();

  @Parameters(
      arity = "0..*",
      paramLabel = "N|REGION=N",
      description = "The new factor, from 1 to 7, or the new counts of regions, from 0 to 7 each.")
  private List<String> arguments = List.of();

  @Option(
      names = "--plan",
      description =
          "Shows the moves, and which failures the cluster would survive after them,"
              + " but changes nothing.")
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
    String wanted = String.join(" ", arguments).strip();
    if (arguments.isEmpty()) {
      show(current());
    } else if (wanted.matches("[-+]?[0-9]{1,9}")) {
      changeFactor(Integer.parseInt(wanted));
    } else {
      changeCounts(RegionalRedundancy.parse(wanted));
    }
    return Exit.OK.code();
  }

  private GetClusterResponse current() {
    GetClusterResponse cluster = flags.ask(terminal, CapstanClient::cluster).toProto();
    if (cluster.getReplication() == 0) {
      throw CommandFailed.refused(
          "the node runs an earlier release, in which the replication factor is fixed",
          "upgrade all nodes, then run: kv admin upgrade --finish");
    }
    return cluster;
  }

  private void show(GetClusterResponse cluster) {
    print(cluster);
    if (planOnly && cluster.getRegionsCount() > 0) {
      send(SetReplicationRequest.newBuilder().addAllRegions(cluster.getRegionsList()), false);
    }
  }

  private void changeFactor(int factor) {
    CommandFailed.requireRange(
        "the replication factor", factor, 1, REPLICATION_MAX, "see: kv admin replication --help");
    GetClusterResponse cluster = current();
    Redundancy before = Redundancy.ofFactor(cluster);
    boolean deletes = before.losesReplicasAt(factor);
    long epoch = send(SetReplicationRequest.newBuilder().setReplication(factor), deletes);
    before.warnings(factor).forEach(terminal::warn);
    if (cluster.getRegionsCount() > 0) {
      terminal.warn(
          "this changes only STRONG keyspaces; EVENTUAL ones keep "
              + RegionalRedundancy.format(cluster.getRegionsList()));
    }
    requireConfirmed(deletes, "the replication factor", Integer.toString(factor));
    finish(
        epoch,
        after -> after.getReplication() == factor,
        after -> "the replication factor to " + after.getReplication());
  }

  private void changeCounts(List<Region> counts) {
    var before =
        new RegionalRedundancy(
            flags.ask(terminal, client -> client.admin().latestCluster()).toProto());
    boolean deletes = counts.stream().anyMatch(before::losesReplicasAt);
    long epoch = send(SetReplicationRequest.newBuilder().addAllRegions(counts), deletes);
    counts.forEach(count -> before.warnings(count).forEach(terminal::warn));
    requireConfirmed(deletes, "a region's count", RegionalRedundancy.format(counts));
    finish(
        epoch,
        after -> counts.stream().allMatch(new RegionalRedundancy(after)::has),
        after -> RegionalRedundancy.format(after.getRegionsList()));
  }

  /** Prints the plan, starts it unless it needs confirmation, and returns its epoch. */
  private long send(SetReplicationRequest.Builder request, boolean deletes) {
    request.setPlanOnly(planOnly || (deletes && !confirmed));
    ChangeNodesResponse planned =
        flags.ask(terminal, client -> client.admin().setReplication(request.build()));
    new MoveProgress(flags, terminal).show(planned);
    new ToleranceReport(planned.getToleranceList()).print(terminal.out(), flags.json());
    return planned.getEpoch();
  }

  private void requireConfirmed(boolean deletes, String setting, String argument) {
    if (deletes && !confirmed && !planOnly) {
      throw CommandFailed.usage(
          "lowering %s deletes replicas; nothing was changed".formatted(setting),
          "to confirm it: kv admin replication %s --yes".formatted(argument));
    }
  }

  private void finish(
      long epoch,
      Predicate<GetClusterResponse> reached,
      Function<GetClusterResponse, String> actual) {
    if (planOnly || noWait) {
      return;
    }
    GetClusterResponse after = new MoveProgress(flags, terminal).await(epoch).toProto();
    if (!reached.test(after)) {
      throw CommandFailed.refused(
          "a later change set " + actual.apply(after),
          "run the command again if it is still wanted");
    }
    print(after);
  }

  private void print(GetClusterResponse cluster) {
    Redundancy redundancy = Redundancy.of(cluster);
    if (flags.json()) {
      JsonWriter.print(
          terminal.out(),
          json ->
              json.field("replication", redundancy.factor())
                  .field("replicas_min", redundancy.least())
                  .field("replicas_max", redundancy.most())
                  .field("failures_tolerated", redundancy.failuresTolerated())
                  .include(new RegionalRedundancy(cluster)::write));
    } else if (cluster.getRegionsCount() == 0) {
      terminal.out().println(redundancy.describe());
    } else {
      terminal.out().println("STRONG " + Redundancy.ofFactor(cluster).describe());
      new RegionalRedundancy(cluster).print(terminal.out());
    }
  }
}
