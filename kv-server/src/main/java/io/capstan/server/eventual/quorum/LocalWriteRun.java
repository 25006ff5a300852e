package io.capstan.server.eventual.quorum;

import io.capstan.server.core.quorum.Footprints;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.QuorumWrite;
import io.capstan.server.core.quorum.WriteEffect;
import java.util.List;

/**
 * A write that the local replica can acknowledge alone, so that the others get {@link SpareCopies}.
 * Thread-safe.
 */
final class LocalWriteRun extends WriteRun {
  private final SpareCopies copies;
  private final String local;
  private final long bytes;
  private final long startNanos;
  private volatile boolean hasFailedLocally;

  /** Creates a write whose first replica is the local one. */
  LocalWriteRun(
      QuorumOperations owner,
      List<ReplicaWrite> rows,
      QuorumRule needed,
      SpareCopies copies,
      long deadlineNanos) {
    super(owner, rows, new QuorumWrite(needed), deadlineNanos);
    this.copies = copies;
    this.startNanos = owner.now();
    this.local = needed.replicas().get(0);
    long footprint = 0;
    for (ReplicaWrite write : rows) {
      footprint += write.key().key().size() + Footprints.of(write.row());
    }
    this.bytes = footprint;
  }

  @Override
  void execute(WriteEffect effect) {
    if (effect instanceof WriteEffect.Send send && !send.node().equals(local)) {
      copies.send(bytes, () -> super.execute(send));
    } else {
      if (effect instanceof WriteEffect.Done done && done.stored().contains(local)) {
        copies.acknowledgedLocally(owner.now() - startNanos);
      } else if (effect instanceof WriteEffect.Hint hint && hint.node().equals(local)) {
        hasFailedLocally = true;
      }
      super.execute(effect);
    }
    if (hasFailedLocally) {
      copies.release();
    }
  }
}
