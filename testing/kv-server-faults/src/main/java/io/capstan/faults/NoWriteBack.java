package io.capstan.faults;

import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.eventual.quorum.ReadResult;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.SliceQuorums;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The fault {@code no-write-back}, which makes a read in an EVENTUAL keyspace return the latest row
 * of the first R replicas without writing it back. Reads with a session floor are unaffected.
 *
 * <p>Violates the guarantee that a read of a linearizable register is at least as recent as any
 * earlier read (quorums.md Q8). While a write is in flight, one reader may see the new row and a
 * later reader the old one.
 */
public final class NoWriteBack implements BrokenMode {
  @Override
  public String name() {
    return "no-write-back";
  }

  @Override
  public SliceQuorums sliceQuorums(SliceQuorums own) {
    return new Quorums(own);
  }

  private static final class Quorums extends ForwardingSliceQuorums {
    Quorums(SliceQuorums own) {
      super(own);
    }

    @Override
    public CompletionStage<ReadResult> read(
        ReplicaKey key,
        QuorumRule needed,
        QuorumRule settled,
        SessionFloor floor,
        long deadlineNanos) {
      if (!floor.equals(SessionFloor.NONE)) {
        return super.read(key, needed, settled, floor, deadlineNanos);
      }
      CompletionStage<ReadResult> latest =
          CompletableFuture.completedFuture(
              new ReadResult(Optional.empty(), Set.of(), Set.of(), true));
      for (String node : needed.completion(none -> false, any -> true)) {
        QuorumRule alone = QuorumRule.all(List.of(node));
        latest =
            latest.thenCombine(super.read(key, alone, alone, floor, deadlineNanos), Quorums::later);
      }
      return latest;
    }

    private static ReadResult later(ReadResult one, ReadResult other) {
      Set<String> answered = new HashSet<>(one.answered());
      answered.addAll(other.answered());
      return new ReadResult(
          Optional.ofNullable(
              LastWriteWins.later(one.row().orElse(null), other.row().orElse(null))),
          answered,
          Set.of(),
          true);
    }
  }
}
