package io.capstan.client.shell.admin.shard;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.NodeAnswers;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.Table;
import io.capstan.ring.SliceRanges;
import io.capstan.util.JsonWriter;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.ChangeShardsResponse;
import io.capstan.v1.Duty;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Migration;
import io.capstan.v1.Node;
import io.capstan.v1.ReplicaMove;
import io.capstan.v1.Shard;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;

/** The output of a planned split, merge or rebalance: its steps, result and consequences. */
final class ShardPlanText {
  private final ChangeShardsResponse plan;
  private final List<String> pins;
  private final boolean choosesShards;
  private final ClusterView view;
  private final MoveSizes sizes;

  ShardPlanText(
      ChangeShardsResponse plan,
      ChangeShardsRequest request,
      NodeAnswers<GetNodeStatusResponse> nodes) {
    this.plan = plan;
    this.pins = request.getPinList();
    this.choosesShards = !request.hasRebalance() || request.getRebalance().getShards() != 0;
    this.view = nodes.view();
    this.sizes = MoveSizes.from(nodes);
  }

  void print(Terminal terminal, boolean json) {
    PrintStream out = terminal.out();
    if (json) {
      JsonWriter.print(out, this::write);
      return;
    }
    if (plan.getMigrationsCount() + plan.getMovesCount() == 0) {
      out.println("nothing has to move");
    } else {
      steps().print(out);
      out.println();
      result().print(out);
      out.println();
      out.println("About %s to copy.".formatted(ByteSizes.text(totalBytes())));
    }
    notes().stream().map(terminal::advice).forEach(out::println);
  }

  private Table steps() {
    var table = new Table("MOVE", "FROM", "TO", "TO COPY");
    for (Migration each : plan.getMigrationsList()) {
      table.row(
          "slices " + SliceRanges.format(each.getSlices()),
          "shard " + each.getSource(),
          "shard " + each.getTarget(),
          ByteSizes.text(bytes(each)));
    }
    for (ReplicaMove move : plan.getMovesList()) {
      table.row(
          "replica of shard " + move.getShard(),
          MoveProgress.orNone(move.getFrom()),
          MoveProgress.orNone(move.getTo()),
          ByteSizes.text(sizes.of(move)));
    }
    return table;
  }

  private Table result() {
    var table = new Table("SHARD AFTERWARD", "SLICES", "REPLICAS");
    for (Shard shard : ShardText.inSliceOrder(plan.getShardsList())) {
      String id = shard.getId() + (view.layout().find(shard.getId()) == null ? " (new)" : "");
      table.row(id, ShardText.slices(shard), String.join(" ", shard.getReplicasList()));
    }
    return table;
  }

  private long bytes(Migration migration) {
    return sizes.of(migration, view.layout());
  }

  private long totalBytes() {
    return plan.getMigrationsList().stream().mapToLong(this::bytes).sum()
        + plan.getMovesList().stream().mapToLong(sizes::of).sum();
  }

  private List<String> notes() {
    List<String> notes = new ArrayList<>();
    if (!pins.isEmpty()) {
      notes.add("To be pinned, and not copied: %s.".formatted(String.join(", ", pins)));
    }
    plan.getShardsList().stream()
        .filter(shard -> shard.getSlices() == 0)
        .forEach(shard ->
            notes.add(
                "Shard %d remains without slices: initial shards are never removed."
                    .formatted(shard.getId())));
    view.nodes().stream()
        .filter(this::isSpare)
        .map(Node::getId)
        .forEach(id ->
            notes.add(
                "%s is a spare and gets nothing. To use it, first run: kv admin node add %s"
                    .formatted(id, id)));
    if (plan.getMigrationsCount() > 0) {
      notes.addAll(consequences());
    }
    if (choosesShards && ShardPolicyCommand.isOn(view.toProto().getShardPolicy())) {
      notes.add(
          "This turns automatic splits and merges off until you run: kv admin shard policy on");
    }
    return notes;
  }

  private boolean isSpare(Node node) {
    return node.getDuty() == Duty.DUTY_UNSPECIFIED
        && !ChangeOutcome.hasReplicas(node.getId(), view);
  }

  private List<String> consequences() {
    boolean canPin = view.shards().equals(view.layout().initialShards());
    return List.of(
        "Clients of releases 1 and 2 keep working through relays, but their kv backup and restore are refused.",
        "SESSION reads follow the order of another session's writes only within a shard.",
        canPin
            ? "To keep a keyspace whole, add --pin KEYSPACE. That is not possible after this change."
            : "To keep a keyspace whole, create it with --pinned.");
  }

  private void write(JsonWriter json) {
    json.objects("migrations", plan.getMigrationsList(), this::writeMigration)
        .objects("moves", plan.getMovesList(), (out, move) -> MoveProgress.write(out, move, sizes))
        .objects("shards", plan.getShardsList(), ShardText::write)
        .field("bytes", totalBytes())
        .array("pin", pins)
        .array("notes", notes());
  }

  private void writeMigration(JsonWriter json, Migration migration) {
    ShardText.write(json, migration);
    json.field("bytes", bytes(migration));
  }
}
