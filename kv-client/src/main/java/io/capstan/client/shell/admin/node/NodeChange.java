package io.capstan.client.shell.admin.node;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.admin.shard.ChangeOutcome;
import io.capstan.client.shell.admin.shard.MoveProgress;
import io.capstan.v1.ChangeNodesRequest;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.ChangeNodesResponse;
import io.capstan.v1.Duty;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Base class for membership commands. Prints the planned moves and waits for them to finish. */
abstract class NodeChange implements Callable<Integer> {
  @Mixin private AdminFlags flags = new AdminFlags();

  @Option(
      names = "--plan",
      description =
          "Shows the moves, and which failures the cluster would survive after them,"
              + " but changes nothing.")
  private boolean planOnly;

  @Option(
      names = "--no-wait",
      description =
          "Returns once the moves are planned; they continue in the background. For remove and"
              + " replace, run the command again later to remove the node from the cluster.")
  private boolean noWait;

  private final Terminal terminal;

  NodeChange(Terminal terminal) {
    this.terminal = terminal;
  }

  abstract List<Change> changes();

  static List<Change> withDuty(List<String> nodes, Duty duty) {
    return nodes.stream()
        .distinct()
        .map(node -> Change.newBuilder().setId(node).setDuty(duty).build())
        .toList();
  }

  /** Prints any advice about the planned moves. */
  void advise(ChangeNodesResponse planned) {}

  /** Performs any final step after all moves have finished, and returns the message to print. */
  String finish() {
    return "done";
  }

  final AdminFlags flags() {
    return flags;
  }

  final Terminal terminal() {
    return terminal;
  }

  @Override
  public final Integer call() {
    ChangeNodesRequest request =
        ChangeNodesRequest.newBuilder().addAllChanges(changes()).setPlanOnly(planOnly).build();
    ChangeNodesResponse planned =
        flags.ask(terminal, client -> client.admin().changeNodes(request));
    MoveProgress progress = new MoveProgress(flags, terminal);
    progress.show(planned);
    new ToleranceReport(planned.getToleranceList()).print(terminal.out(), flags.json());
    advise(planned);
    if (!planOnly && !noWait) {
      ClusterView cluster = progress.await(planned.getEpoch());
      request.getChangesList().forEach(change -> ChangeOutcome.require(change, cluster));
      request
          .getChangesList()
          .forEach(change -> ChangeOutcome.caveat(change, cluster).ifPresent(terminal::warn));
      String message = finish();
      if (!flags.json()) {
        terminal.out().println(message);
      }
    }
    return Exit.OK.code();
  }
}
