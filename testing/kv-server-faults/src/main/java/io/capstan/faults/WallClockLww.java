package io.capstan.faults;

import com.google.protobuf.ByteString;
import io.capstan.server.coordinator.eventual.WriteStamps;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.server.eventual.quorum.WriteResult;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.time.InstantSource;
import java.util.concurrent.CompletionStage;

/**
 * The fault {@code wall-clock-lww}, which orders writes in EVENTUAL keyspaces by the coordinator's
 * wall clock, regardless of the client's stamp, its session, or clock skew. A losing writer is not
 * notified. A write without a stamp gets a correct one. Use this fault with {@code clock=FILE} on
 * some of the nodes.
 *
 * <p>Violates read-your-writes, monotonic writes and writes-follow-reads in EVENTUAL keyspaces, and
 * the guarantee that a write wins over every acknowledged write that its writer has seen
 * (quorums.md Q1). A write through a node with a slow clock is acknowledged and lost.
 */
public final class WallClockLww implements BrokenMode {
  @Override
  public String name() {
    return "wall-clock-lww";
  }

  @Override
  public WriteStamps writeStamps(WriteStamps own, InstantSource clock) {
    return given -> stamp(given, own, clock);
  }

  /**
   * Replaces the stamp's time. The writer id and sequence are kept, so that stamps remain unique.
   */
  private static Stamp stamp(ByteString given, WriteStamps own, InstantSource clock) {
    return !given.isEmpty() && Version.parse(given.toByteArray()) instanceof Stamp client
        ? new Stamp(
            HybridTime.ofMillis(clock.millis()),
            client.writerHigh(),
            client.writerLow(),
            client.sequence())
        : own.of(given);
  }

  @Override
  public SliceQuorums sliceQuorums(SliceQuorums own) {
    return new ForwardingSliceQuorums(own) {
      @Override
      public CompletionStage<WriteResult> write(
          ReplicaKey key, Row row, QuorumRule needed, long deadlineNanos) {
        return super.write(key, row, needed, deadlineNanos)
            .thenApply(
                done -> new WriteResult(done.stored(), done.hinted(), false, done.existed()));
      }
    };
  }
}
