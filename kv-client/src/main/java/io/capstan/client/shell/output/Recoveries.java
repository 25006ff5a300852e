package io.capstan.client.shell.output;

import io.capstan.ring.SliceRanges;
import io.capstan.v1.Recovery;
import java.time.Instant;

/** The user-facing description of a forced recovery after the loss of a majority of nodes. */
public final class Recoveries {
  private Recoveries() {}

  public static String text(Recovery recovery) {
    String missing = "";
    if (recovery.getLostShardsCount() > 0) {
      missing += ", and all rows of shards " + recovery.getLostShardsList();
    }
    if (recovery.getLostStrongSlicesCount() > 0) {
      missing +=
          ", and slices %s of unpinned STRONG keyspaces"
              .formatted(
                  recovery.getLostStrongSlicesList().stream().map(SliceRanges::format).toList());
    }
    if (recovery.getLostSlices() > 0) {
      missing += ", and " + recovery.getLostSlices() + " slices of EVENTUAL keyspaces";
    }
    return "this cluster was recovered from node %s alone, at %s: writes that only other nodes had are lost%s"
        .formatted(recovery.getNode(), Instant.ofEpochMilli(recovery.getTimeMillis()), missing);
  }
}
