package io.capstan.client.shell.admin;

import com.fasterxml.jackson.core.JsonGenerator;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.Bytes;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Migration;
import io.capstan.v1.MigrationProgress;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardStatus;
import java.io.IOException;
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

  static void write(JsonGenerator json, Migration migration) throws IOException {
    json.writeNumberField("source", migration.getSource());
    json.writeNumberField("target", migration.getTarget());
    json.writeNumberField("first_slice", migration.getSlices().getFirst());
    json.writeNumberField("slices", migration.getSlices().getCount());
  }

  static void write(JsonGenerator json, Shard shard) throws IOException {
    json.writeNumberField("shard", shard.getId());
    json.writeNumberField("first_slice", shard.getFirstSlice());
    json.writeNumberField("slices", shard.getSlices());
    strings(json, "replicas", shard.getReplicasList());
  }

  static void strings(JsonGenerator json, String name, List<String> values) throws IOException {
    json.writeFieldName(name);
    json.writeArray(values.toArray(String[]::new), 0, values.size());
  }

  /** A writer of the fields of one array element. */
  @FunctionalInterface
  interface Element<T> {
    void write(JsonGenerator json, T element) throws IOException;
  }

  static <T> void objects(JsonGenerator json, String name, List<T> elements, Element<T> fields)
      throws IOException {
    json.writeArrayFieldStart(name);
    for (T element : elements) {
      json.writeStartObject();
      fields.write(json, element);
      json.writeEndObject();
    }
    json.writeEndArray();
  }
}
