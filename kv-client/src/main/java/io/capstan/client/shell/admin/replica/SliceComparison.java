package io.capstan.client.shell.admin.replica;

import com.google.protobuf.ByteString;
import io.capstan.client.NodeDigest;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Target;
import io.capstan.util.JsonWriter;
import io.capstan.v1.SliceDigest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A comparison of the replica digests of every slice of the EVENTUAL keyspaces. Each replica is
 * hashed at a different moment, so the result is meaningful only after writes, hinted handoff and
 * repair have quiesced.
 *
 * @param rows the row count of each node, including tombstones
 * @param compared the number of slices compared
 * @param different slices whose replicas differ
 * @param missing slices for which at least one replica returned no digest
 */
record SliceComparison(
    Map<String, Long> rows, int compared, Set<Integer> different, Set<Integer> missing) {
  static SliceComparison of(List<NodeDigest> nodes, ClusterView view) {
    Map<String, Long> rows = new TreeMap<>();
    Map<Integer, Set<ByteString>> digests = new TreeMap<>();
    Map<Integer, Set<String>> reportedBy = new TreeMap<>();
    for (NodeDigest node : nodes) {
      for (SliceDigest digest : node.slices()) {
        rows.merge(node.nodeId(), digest.getRows(), Long::sum);
        digests.computeIfAbsent(digest.getSlice(), slice -> new HashSet<>()).add(digest.getSum());
        reportedBy.computeIfAbsent(digest.getSlice(), slice -> new HashSet<>()).add(node.nodeId());
      }
    }
    Set<Integer> different = new TreeSet<>();
    digests.forEach((slice, each) -> {
      if (each.size() > 1) {
        different.add(slice);
      }
    });
    return new SliceComparison(rows, digests.size(), different, missing(reportedBy, view));
  }

  private static Set<Integer> missing(Map<Integer, Set<String>> reportedBy, ClusterView view) {
    Set<Integer> missing = new TreeSet<>();
    for (int slice = 0; slice < view.toProto().getSliceReplicasCount(); slice++) {
      List<String> holders = view.replicasOf(Target.slices(List.of(slice)));
      if (!reportedBy.getOrDefault(slice, Set.of()).containsAll(holders)) {
        missing.add(slice);
      }
    }
    return missing;
  }

  /** Returns the text report, which is empty if no slices were compared. */
  List<String> lines() {
    List<String> lines = new ArrayList<>();
    if (compared > 0) {
      lines.add(
          "EVENTUAL keyspaces: "
              + (compared - different.size())
              + " of "
              + compared
              + " slices are equal on all replicas; rows: "
              + rows);
      if (!different.isEmpty()) {
        lines.add("  different: slices " + different);
      }
      if (!missing.isEmpty()) {
        lines.add("  not compared: slices " + missing);
      }
    }
    return lines;
  }

  void writeTo(JsonWriter json) {
    json.field("compared", compared)
        .array("different", different)
        .array("not_compared", missing)
        .map("rows", rows);
  }
}
