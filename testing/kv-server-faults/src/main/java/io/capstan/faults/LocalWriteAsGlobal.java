package io.capstan.faults;

import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.eventual.quorum.ReadResult;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.SliceQuorums;
import java.util.concurrent.CompletionStage;

/**
 * The fault {@code local-write-as-global}, with which a session's point reads assume that a
 * majority of all replicas has the rows that it wrote in another region.
 *
 * <p>Violates read-your-writes and monotonic reads for a session that leaves a partitioned region
 * (regions.md Q18).
 */
public final class LocalWriteAsGlobal implements BrokenMode {
  @Override
  public String name() {
    return "local-write-as-global";
  }

  @Override
  public SliceQuorums sliceQuorums(SliceQuorums own) {
    return new ForwardingSliceQuorums(own) {
      @Override
      public CompletionStage<ReadResult> read(
          ReplicaKey key,
          QuorumRule needed,
          QuorumRule settled,
          SessionFloor floor,
          long deadlineNanos) {
        return super.read(
            key, withoutEarlierRegions(needed, settled), settled, floor, deadlineNanos);
      }
    };
  }

  static QuorumRule withoutEarlierRegions(QuorumRule needed, QuorumRule settled) {
    return needed.groups().stream()
            .anyMatch(group -> group.region() != null && !settled.groups().contains(group))
        ? settled.and(QuorumRule.majority(needed.replicas()))
        : needed;
  }
}
