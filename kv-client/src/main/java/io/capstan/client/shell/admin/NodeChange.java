package io.capstan.client.shell.admin;

import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.MovesLeft;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.Json;
import io.capstan.client.shell.output.Table;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.v1.ChangeNodesRequest;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.ChangeNodesResponse;
import io.capstan.v1.Duty;
import io.capstan.v1.ReplicaMove;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Base class for membership commands. Prints the planned moves and waits for them to finish. */
abstract class NodeChange implements Callable<Integer> {
  /** The poll interval. Serving a cluster view costs a node as much as several requests. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  @Mixin private AdminFlags flags = new AdminFlags();

  @Option(names = "--plan", description = "Shows the planned moves without making them.")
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
    show(planned);
    if (!planOnly && !noWait) {
      ClusterView cluster = await(planned.getEpoch());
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

  private void show(ChangeNodesResponse planned) {
    MoveSizes sizes = flags.ask(terminal, MoveSizes::ask);
    if (flags.json()) {
      planned
          .getMovesList()
          .forEach(
              move ->
                  Json.print(
                      terminal.out(),
                      json -> {
                        json.writeStringField("replica_of", name(move));
                        json.writeStringField("from", move.getFrom());
                        json.writeStringField("to", move.getTo());
                        json.writeNumberField("bytes", sizes.of(move));
                      }));
      return;
    }
    if (planned.getMovesCount() == 0) {
      terminal.out().println("nothing has to move");
      return;
    }
    var table = new Table("REPLICA OF", "FROM", "TO", "TO COPY");
    long bytes = 0;
    for (ReplicaMove move : planned.getMovesList()) {
      bytes += sizes.of(move);
      table.row(
          name(move), orNone(move.getFrom()), orNone(move.getTo()), ByteSizes.text(sizes.of(move)));
    }
    table.print(terminal.out());
    terminal
        .out()
        .println(
            "about %s to copy, in at least %d s; each shard keeps its majority throughout"
                .formatted(ByteSizes.text(bytes), sizes.seconds(planned.getMovesList())));
  }

  private static String name(ReplicaMove move) {
    return switch (move.getWhatCase()) {
      case SHARD -> "shard " + move.getShard();
      case METADATA -> "metadata";
      case SLICES -> move.getSlices() + " slices of EVENTUAL keyspaces";
      case WHAT_NOT_SET -> "unknown replica type";
    };
  }

  private static String orNone(String node) {
    return node.isEmpty() ? "-" : node;
  }

  /** Blocks until no moves remain, ignoring cluster views from stale epochs. */
  private ClusterView await(long plannedEpoch) {
    long epoch = plannedEpoch;
    String message = "";
    while (true) {
      ClusterView cluster = flags.ask(terminal, CapstanClient::cluster);
      if (cluster.epoch() >= epoch) {
        epoch = cluster.epoch();
        MovesLeft left = cluster.movesLeft();
        if (left.none()) {
          return cluster;
        }
        if (!left.toString().equals(message)) {
          message = left.toString();
          terminal.say(message);
        }
      }
      if (!new Poll(Ticker.system(), POLL_INTERVAL).pause()) {
        throw CommandFailed.unavailable(
            "interrupted",
            "the moves continue in the background; run the command again to wait for them");
      }
    }
  }
}
