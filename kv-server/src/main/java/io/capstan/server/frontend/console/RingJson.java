package io.capstan.server.frontend.console;

import io.capstan.ring.SliceRanges;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.server.metadata.ClusterState;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Migration;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardStatus;
import io.capstan.v1.Slice;
import io.capstan.v1.SliceRange;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The JSON writer for the console's ring. It reports only the placement of a node that did not
 * respond.
 *
 * @param statuses the probed statuses by node id, without the members that did not respond
 */
record RingJson(String self, ClusterState state, Map<String, GetNodeStatusResponse> statuses) {
  void write(JsonWriter json) {
    json.field("seen_by", self)
        .field("epoch", state.epoch())
        .objects("nodes", state.nodes(), this::node)
        .objects("shards", state.shards(), this::shard)
        .objects("migrations", state.migrations(), this::migration)
        .objects("slices", state.metadata().getSlicesList(), RingJson::slice)
        .objects(
            "keyspaces",
            state.visibleKeyspaces(),
            (item, keyspace) ->
                item.field("name", keyspace.getName())
                    .field("mode", Json.word(keyspace.getMode())));
  }

  private void node(JsonWriter json, Node node) {
    GetNodeStatusResponse status = statuses.get(node.getId());
    json.field("id", node.getId())
        .field("region", node.getRegion())
        .field("zone", node.getZone())
        .field("address", node.getAddress())
        .field("responds", status != null);
    if (status != null && Leadership.testsLinks(status)) {
      json.array("unreachable", status.getUnreachableList());
    }
  }

  private void shard(JsonWriter json, Shard shard) {
    Map<String, ShardStatus> replicas = replicasOf(shard.getId());
    Leadership leadership = Leadership.of(shard, replicas, statuses);
    json.field("id", shard.getId())
        .field("serving", state.layout().isServing(shard))
        .field("state", leadership.state().name().toLowerCase(Locale.ROOT))
        .field("leader", leadership.leader());
    range(json, SliceRanges.of(shard));
    placement(
        json, shard.getReplicasList(), shard.getNextReplicasList(), shard.getPlannedReplicasList());
    json.objects(
        "reports",
        replicas.entrySet().stream().sorted(Map.Entry.comparingByKey()).toList(),
        (item, each) ->
            item.field("node", each.getKey())
                .field("stopped", !each.getValue().getFailure().isEmpty())
                .fieldIf(
                    each.getValue().hasCopiedBytes(),
                    "copied_bytes",
                    each.getValue().getCopiedBytes()));
  }

  private Map<String, ShardStatus> replicasOf(int shard) {
    Map<String, ShardStatus> replicas = new HashMap<>();
    statuses.forEach((node, status) ->
        status.getShardsList().stream()
            .filter(replica -> replica.getShard() == shard)
            .forEach(replica -> replicas.put(node, replica)));
    return replicas;
  }

  private void migration(JsonWriter json, Migration migration) {
    json.field("source", migration.getSource())
        .field("target", migration.getTarget())
        .field("switched", migration.getSwitched())
        .field("canceled", migration.getCanceled());
    range(json, migration.getSlices());
    replicasOf(migration.getSource()).values().stream()
        .filter(replica -> replica.hasMigration())
        .map(ShardStatus::getMigration)
        .filter(progress -> progress.getId() == migration.getId())
        .findFirst()
        .ifPresent(progress -> json.field("copied_bytes", progress.getCopiedBytes()));
  }

  private static void slice(JsonWriter json, Slice slice) {
    placement(
        json, slice.getReplicasList(), slice.getNextReplicasList(), slice.getPlannedReplicasList());
  }

  private static void range(JsonWriter json, SliceRange range) {
    json.field("first", range.getFirst()).field("count", range.getCount());
  }

  private static void placement(
      JsonWriter json, List<String> replicas, List<String> next, List<String> planned) {
    json.array("replicas", replicas).array("next", next).array("planned", planned);
  }
}
