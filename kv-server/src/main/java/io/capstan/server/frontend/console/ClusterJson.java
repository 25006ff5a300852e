package io.capstan.server.frontend.console;

import com.fasterxml.jackson.core.JsonGenerator;
import io.capstan.ring.ShardUsages;
import io.capstan.ring.SliceRanges;
import io.capstan.server.frontend.console.ClusterAnswers.Member;
import io.capstan.server.frontend.console.ShardReport.Replica;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.HintStatus;
import io.capstan.v1.Migration;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardUsage;
import io.capstan.v1.Slice;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The JSON writer for the console's cluster view: members, shards, slices and alarms. */
final class ClusterJson {
  private ClusterJson() {}

  static void write(JsonGenerator json, ClusterAnswers answers) throws IOException {
    List<ShardReport> shards = ShardReport.of(answers);
    json.writeStringField("cluster_id", answers.state().clusterId());
    json.writeNumberField("epoch", answers.state().epoch());
    json.writeStringField("answered_by", answers.askedNode());
    json.writeNumberField("moves_left", answers.state().movesLeft());
    strings(json, "alarms", ClusterProblems.of(answers, shards));
    json.writeArrayFieldStart("nodes");
    for (Member member : answers.members()) {
      member(json, member);
    }
    json.writeEndArray();
    Map<Integer, ShardUsage> usages =
        ShardUsages.of(answers.members().stream().flatMap(each -> each.status().stream()).toList());
    json.writeArrayFieldStart("shards");
    for (ShardReport shard : shards) {
      shard(json, shard, usages);
    }
    json.writeEndArray();
    migrations(json, answers.state().migrations());
    json.writeArrayFieldStart("slices");
    for (Slice slice : answers.state().metadata().getSlicesList()) {
      json.writeStartObject();
      strings(json, "replicas", slice.getReplicasList());
      strings(json, "next_replicas", slice.getNextReplicasList());
      strings(json, "planned_replicas", slice.getPlannedReplicasList());
      json.writeEndObject();
    }
    json.writeEndArray();
  }

  private static void member(JsonGenerator json, Member member) throws IOException {
    json.writeStartObject();
    json.writeStringField("id", member.id());
    json.writeStringField("zone", member.node().getZone());
    json.writeNumberField("weight", member.node().getWeight());
    json.writeStringField("address", member.node().getAddress());
    json.writeBooleanField("answers", member.status().isPresent());
    json.writeStringField("silent_because", member.failureReason());
    if (member.status().isPresent()) {
      status(json, member.status().get());
    }
    json.writeEndObject();
  }

  private static void status(JsonGenerator json, GetNodeStatusResponse status) throws IOException {
    json.writeStringField("version", status.getVersion());
    json.writeNumberField("uptime_millis", status.getUptimeMillis());
    json.writeBooleanField("ready", status.getReady());
    json.writeStringField("not_ready_because", status.getNotReadyBecause());
    json.writeNumberField("disk_free_bytes", status.getDiskFreeBytes());
    json.writeNumberField("disk_total_bytes", status.getDiskTotalBytes());
    json.writeBooleanField("writes_refused_for_disk", status.getWritesRefusedForDisk());
    json.writeNumberField("copied_bytes", status.getCopiedBytes());
    json.writeArrayFieldStart("hints");
    for (HintStatus hint : status.getHintsList()) {
      json.writeStartObject();
      json.writeStringField("node", hint.getNode());
      json.writeNumberField("rows", hint.getRows());
      json.writeEndObject();
    }
    json.writeEndArray();
    RequestsJson.samples(json, status);
  }

  private static void migrations(JsonGenerator json, List<Migration> migrations)
      throws IOException {
    json.writeArrayFieldStart("migrations");
    for (Migration migration : migrations) {
      json.writeStartObject();
      json.writeNumberField("source", migration.getSource());
      json.writeNumberField("target", migration.getTarget());
      json.writeStringField("slices", SliceRanges.format(migration.getSlices()));
      json.writeEndObject();
    }
    json.writeEndArray();
  }

  private static void contents(JsonGenerator json, Shard shard, @Nullable ShardUsage usage)
      throws IOException {
    json.writeNumberField("id", shard.getId());
    json.writeStringField("slices", SliceRanges.format(SliceRanges.of(shard)));
    if (usage != null) {
      json.writeNumberField("live_bytes", usage.getLiveBytes());
      json.writeNumberField("requests_per_second", Math.round(usage.getRequestRate()));
    }
  }

  private static void shard(JsonGenerator json, ShardReport shard, Map<Integer, ShardUsage> usages)
      throws IOException {
    json.writeStartObject();
    json.writeStringField("name", shard.name());
    json.writeStringField("leader", shard.leader());
    json.writeBooleanField("serving", shard.kind() != ShardReport.Kind.NOT_SERVING);
    if (shard.kind() != ShardReport.Kind.METADATA) {
      contents(json, shard.placed(), usages.get(shard.placed().getId()));
    }
    strings(json, "next_replicas", shard.placed().getNextReplicasList());
    strings(json, "planned_replicas", shard.placed().getPlannedReplicasList());
    json.writeArrayFieldStart("replicas");
    for (Replica replica : shard.replicas()) {
      boolean placed = shard.placed().getReplicasList().contains(replica.node());
      replica(json, replica, placed);
    }
    json.writeEndArray();
    json.writeEndObject();
  }

  private static void replica(JsonGenerator json, Replica replica, boolean placed)
      throws IOException {
    json.writeStartObject();
    json.writeStringField("node", replica.node());
    json.writeBooleanField("placed", placed);
    if (replica.lag().isPresent()) {
      json.writeNumberField("lag_entries", replica.lag().get());
    }
    if (replica.status().isPresent()) {
      json.writeStringField("failure", replica.status().get().getFailure());
      json.writeStringField("copy_failure", replica.status().get().getCopyFailure());
      if (replica.status().get().hasCopiedBytes()) {
        json.writeNumberField("copied_bytes", replica.status().get().getCopiedBytes());
      }
    }
    json.writeEndObject();
  }

  private static void strings(JsonGenerator json, String name, List<String> values)
      throws IOException {
    json.writeArrayFieldStart(name);
    for (String value : values) {
      json.writeString(value);
    }
    json.writeEndArray();
  }
}
