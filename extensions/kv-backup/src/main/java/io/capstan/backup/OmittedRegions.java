package io.capstan.backup;

import io.capstan.client.routing.ClusterView;
import io.capstan.v1.Region;
import java.util.Collection;
import java.util.List;

/** The regions whose acknowledged local writes a backup without some nodes may lack. */
final class OmittedRegions {
  private OmittedRegions() {}

  /** Returns a warning for each region in which the skipped nodes are a majority of some slice. */
  static List<String> warnings(ClusterView cluster, Collection<String> without) {
    return cluster.toProto().getRegionsList().stream()
        .map(Region::getName)
        .filter(region ->
            cluster.toProto().getSliceReplicasList().stream()
                .map(slice ->
                    slice.getReplicasList().stream()
                        .filter(id -> cluster.regionOf(id).equals(region))
                        .toList())
                .anyMatch(
                    local -> local.stream().filter(without::contains).count() > local.size() / 2))
        .map(region ->
            "this backup omits a majority of region %s: it lacks the writes at local-majority that had not left that region"
                .formatted(region))
        .toList();
  }
}
