package io.capstan.client.shell.admin.shard;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.admin.NodeAnswers;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.Bytes;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Migration;
import io.capstan.v1.MigrationProgress;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardStatus;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Text and JSON formatting of shards and migrations. */
final class ShardText {
  private ShardText() {}

  /** Returns the shards in slice order, followed by those without slices. */
  static List<Shard> inSliceOrder(List<Shard> shards) {
    return shards.stream()
        .sorted(
            Comparator.comparingInt(
                shard -> shard.getSlices() == 0 ? Token.SLICES : shard.getFirstSlice()))
        .toList();
  }

  static String slices(Shard shard) {
    return SliceRanges.format(SliceRanges.of(shard));
  }

  static String name(Migration migration) {
    return "slices %s from shard %d to shard %d"
        .formatted(
            SliceRanges.format(migration.getSlices()),
            migration.getSource(),
            migration.getTarget());
  }

  /** Returns the state of an unfinished migration, as shown in text and JSON. */
  static String state(Migration migration, ClusterView view) {
    if (migration.getId() != view.toProto().getMigrations(0).getId()) {
      return "queued";
    }
    return migration.getSwitched()
        ? "cleaning up"
        : migration.getCanceled() ? "rolling back" : "copying";
  }

  /** Returns the progress that the source's most recent leader reports, or zero if none does. */
  static MigrationProgress progress(Migration migration, NodeAnswers<GetNodeStatusResponse> nodes) {
    return replicas(migration.getSource(), nodes)
        .filter(replica -> replica.getMigration().getId() == migration.getId())
        .max(Comparator.comparingLong(ShardStatus::getTerm))
        .map(ShardStatus::getMigration)
        .orElse(MigrationProgress.getDefaultInstance());
  }

  static Stream<ShardStatus> replicas(int shard, NodeAnswers<GetNodeStatusResponse> nodes) {
    return nodes.responses().values().stream()
        .flatMap(node -> node.getShardsList().stream())
        .filter(replica -> replica.getShard() == shard);
  }

  /** Describes an unfinished migration in one line. */
  static String describe(Migration migration, NodeAnswers<GetNodeStatusResponse> nodes) {
    MigrationProgress progress = progress(migration, nodes);
    return "%s: %s%s%s"
        .formatted(
            name(migration),
            state(migration, nodes.view()),
            progress.getCopiedBytes() == 0
                ? ""
                : ", " + ByteSizes.text(progress.getCopiedBytes()) + " sent",
            progress.getFailure().isEmpty()
                ? ""
                : "; the last attempt failed: " + Bytes.visible(progress.getFailure()));
  }

  static void write(JsonWriter json, Migration migration) {
    json.field("source", migration.getSource())
        .field("target", migration.getTarget())
        .field("first_slice", migration.getSlices().getFirst())
        .field("slices", migration.getSlices().getCount());
  }

  static void write(JsonWriter json, Shard shard) {
    json.field("shard", shard.getId())
        .field("first_slice", shard.getFirstSlice())
        .field("slices", shard.getSlices())
        .array("replicas", shard.getReplicasList());
  }

  /** Returns the leader of the latest term that a group's replicas report, or an empty string. */
  static String leader(Stream<ShardStatus> replicas) {
    return replicas
        .filter(replica -> !replica.getLeader().isEmpty())
        .max(Comparator.comparingLong(ShardStatus::getTerm))
        .map(ShardStatus::getLeader)
        .orElse("");
  }
}
