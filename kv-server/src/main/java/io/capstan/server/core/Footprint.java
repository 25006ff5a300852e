package io.capstan.server.core;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionStep;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.Steps;
import io.capstan.v1.SliceRange;
import java.util.BitSet;

/** The slices that a command reads or writes. */
final class Footprint {
  /** The pseudo-slice of pinned keyspaces, which never migrates. */
  static final int PINNED = Steps.PINNED_SLICE;

  private Footprint() {}

  static BitSet of(Command command) {
    BitSet slices = ofRequestId(command);
    for (TransactionStep step : command.getTransaction().getStepsList()) {
      slices.set(step.getSlice());
      if (step.hasRange() && step.getSlice() != PINNED) {
        slices.or(of(step.getRange().getSlices()));
      }
    }
    for (Command.Member member : command.getMembersList()) {
      slices.or(ofRequestId(member.getRequest()));
    }
    return slices;
  }

  /** Returns the slices with which the outcome of an earlier attempt would have migrated. */
  static BitSet ofRequestId(Command command) {
    BitSet slices = new BitSet(PINNED + 1);
    if (command.getTransaction().hasDecide()) {
      slices.set(command.getTransaction().getDecide().getSlice());
      return slices;
    }
    boolean pinned = command.getPinned() || command.hasHistory();
    slices.set(PINNED, pinned);
    if (pinned && !command.hasFindOutcome()) {
      return slices;
    }
    slices.set(command.getSlices().getFirst(), SliceRanges.end(command.getSlices()));
    for (ByteString key : Claim.writtenKeys(command)) {
      slices.set(ShardLayout.sliceOf(command.getHashTags(), key.toByteArray()));
    }
    return slices;
  }

  static BitSet of(SliceRange range) {
    BitSet slices = new BitSet();
    slices.set(range.getFirst(), SliceRanges.end(range));
    return slices;
  }

  /** Returns true if the range contains all real slices of the footprint. */
  static boolean isWithin(BitSet footprint, SliceRange range) {
    int last = footprint.previousSetBit(PINNED - 1);
    return last < 0
        || (footprint.nextSetBit(0) >= range.getFirst() && last < SliceRanges.end(range));
  }
}
