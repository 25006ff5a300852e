package io.capstan.client.shell.admin.shard;

import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.MovesLeft;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.admin.NodeAnswers;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.OperationText;
import io.capstan.client.shell.output.Table;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.util.JsonWriter;
import io.capstan.v1.ChangeNodesResponse;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.ReplicaMove;
import java.time.Duration;

/** The output of a command that moves replicas: the plan, and then its progress. */
public record MoveProgress(AdminFlags flags, Terminal terminal) {
  /** The poll interval. Serving a cluster view costs a node as much as several requests. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private static final int POLLS_PER_REPORT = 10;

  public void show(ChangeNodesResponse planned) {
    MoveSizes sizes = flags.ask(terminal, MoveSizes::ask);
    if (flags.json()) {
      planned
          .getMovesList()
          .forEach(move -> JsonWriter.print(terminal.out(), json -> write(json, move, sizes)));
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
            "about %s to copy, in at least %d s at the default rate; each shard keeps its majority throughout"
                .formatted(ByteSizes.text(bytes), sizes.seconds(planned.getMovesList())));
  }

  static void write(JsonWriter json, ReplicaMove move, MoveSizes sizes) {
    json.field("replica_of", name(move))
        .field("from", move.getFrom())
        .field("to", move.getTo())
        .field("bytes", sizes.of(move));
  }

  private static String name(ReplicaMove move) {
    return switch (move.getWhatCase()) {
      case SHARD -> "shard " + move.getShard();
      case METADATA -> "metadata";
      case SLICES -> move.getSlices() + " slices of EVENTUAL keyspaces";
      case WHAT_NOT_SET -> "unknown replica type";
    };
  }

  static String orNone(String node) {
    return node.isEmpty() ? "-" : node;
  }

  /** Blocks until no moves or migrations remain, ignoring cluster views from stale epochs. */
  public ClusterView await(long plannedEpoch) {
    long epoch = plannedEpoch;
    String message = "";
    for (int polls = 1; ; polls++) {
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
        if (polls % POLLS_PER_REPORT == 0) {
          reportProgress();
        }
      }
      if (!new Poll(Ticker.system(), POLL_INTERVAL).pause()) {
        throw CommandFailed.unavailable(
            "interrupted",
            cluster.movesLeft().migrations() > 0
                ? "the migrations continue in the background; see: kv admin shard list --wait"
                : "the moves continue in the background; run the command again to wait for them");
      }
    }
  }

  private void reportProgress() {
    NodeAnswers<GetNodeStatusResponse> nodes = flags.ask(terminal, NodeAnswers::statuses);
    nodes.view().toProto().getMigrationsList().stream()
        .findFirst()
        .ifPresent(running -> terminal.say(ShardText.describe(running, nodes)));
    nodes
        .responses()
        .forEach((id, status) ->
            OperationText.lines(id, status.getOperationsList()).forEach(terminal::say));
  }
}
