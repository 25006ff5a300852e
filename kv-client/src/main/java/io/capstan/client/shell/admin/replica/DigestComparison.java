package io.capstan.client.shell.admin.replica;

import io.capstan.client.NodeDigest;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.Table;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardDigest;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A comparison of the replica digests of every shard and EVENTUAL slice.
 *
 * @param shards the replicas by shard ID, in node order
 * @param missing replicas in the placement for which no digest was returned, in shard order
 */
record DigestComparison(
    Map<Integer, List<Replica>> shards, List<Missing> missing, SliceComparison slices) {
  private static final String NOT_COMPARED = "NOT COMPARED";
  private static final int SHOWN_HEX_DIGITS = 16;

  record Replica(String node, ShardDigest digest) {}

  record Missing(int shard, String node) {
    @Override
    public String toString() {
      return "shard " + shard + " on " + node;
    }
  }

  /** Groups the digests by shard and slice. The view determines which digests are expected. */
  static DigestComparison of(List<NodeDigest> nodes, ClusterView view) {
    Map<Integer, List<Replica>> shards = new TreeMap<>();
    for (NodeDigest node : nodes) {
      for (ShardDigest digest : node.shards()) {
        shards
            .computeIfAbsent(digest.getShard(), shard -> new ArrayList<>())
            .add(new Replica(node.nodeId(), digest));
      }
    }
    return new DigestComparison(
        shards,
        missing(shards, view.shards().stream().filter(view.layout()::isServing).toList()),
        SliceComparison.of(nodes, view));
  }

  private static List<Missing> missing(Map<Integer, List<Replica>> shards, List<Shard> placement) {
    List<Missing> missing = new ArrayList<>();
    for (Shard shard : placement) {
      List<Replica> reported = shards.getOrDefault(shard.getId(), List.of());
      for (String node : shard.getReplicasList()) {
        if (reported.stream().noneMatch(replica -> replica.node().equals(node))) {
          missing.add(new Missing(shard.getId(), node));
        }
      }
    }
    return missing;
  }

  /** Returns true if every replica was compared and no differences were found. */
  boolean equal() {
    return missing.isEmpty() && slices.missing().isEmpty() && !different();
  }

  /** Returns true if any two compared replicas of a shard or slice differ. */
  boolean different() {
    return !slices.different().isEmpty()
        || !shards.values().stream().allMatch(DigestComparison::equal);
  }

  void printTable(PrintStream out) {
    var table = new Table("SHARD", "NODE", "LOG INDEX", "ROWS", "SHA-256", "");
    shards.forEach((shard, replicas) -> {
      String verdict = equal(replicas) ? "EQUAL" : "DIFFERENT";
      for (Replica replica : replicas) {
        table.row(
            shard,
            replica.node(),
            replica.digest().getLogIndex(),
            replica.digest().getRows(),
            sha256(replica).substring(0, Math.min(SHOWN_HEX_DIGITS, sha256(replica).length())),
            verdict);
      }
    });
    missing.forEach(
        absent -> table.row(absent.shard(), absent.node(), "-", "-", "-", NOT_COMPARED));
    table.print(out);
    out.println();
    slices.lines().forEach(out::println);
    out.println(different() ? "DIFFERENT" : equal() ? "EQUAL" : NOT_COMPARED);
  }

  void printJson(PrintStream out) {
    JsonWriter.print(out, this::writeTo);
  }

  private void writeTo(JsonWriter json) {
    List<Replica> replicas = shards.values().stream().flatMap(List::stream).toList();
    json.field("equal", equal())
        .objects("replicas", replicas, DigestComparison::writeReplica)
        .objects(
            "not_compared",
            missing,
            (item, absent) -> item.field("shard", absent.shard()).field("node", absent.node()))
        .object("slices", slices::writeTo);
  }

  private static void writeReplica(JsonWriter json, Replica replica) {
    json.field("shard", replica.digest().getShard())
        .field("node", replica.node())
        .field("log_index", replica.digest().getLogIndex())
        .field("rows", replica.digest().getRows())
        .field("sha256", sha256(replica));
  }

  private static boolean equal(List<Replica> replicas) {
    return replicas.stream().map(Replica::digest).distinct().count() == 1;
  }

  private static String sha256(Replica replica) {
    return Bytes.hex(replica.digest().getSha256().toByteArray());
  }
}
