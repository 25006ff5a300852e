package io.capstan.server.coordinator.gateway;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.strong.RangeDeletes;
import io.capstan.server.metadata.ClusterState;
import io.capstan.session.SessionToken;
import io.capstan.v1.DeleteRange;
import io.capstan.v1.DeleteRangeResult;
import io.capstan.v1.FindOutcome;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The combined response to a range deletion or outcome lookup that was sent to several shards. */
final class DividedWrites {
  /** The outcomes of a lookup that say nothing about whether the write was applied. */
  private static final Set<Failure> FORGOTTEN =
      Set.of(Failure.SESSION_EXPIRED, Failure.DUPLICATE_EXPIRED, Failure.SEQUENCE_TOO_FAR);

  /** One shard's knowledge of a write, from the most decisive answer to the least. */
  private enum Knowledge {
    APPLIED,
    NO_ANSWER,
    FORGOTTEN,
    FENCED
  }

  private DividedWrites() {}

  static OperationResponse combine(
      ClusterState state, Operation operation, List<OperationResponse> parts) {
    SessionToken session = state.newSession();
    for (OperationResponse part : parts) {
      session = Sessions.merge(state, session, part.header());
    }
    OperationResponse combined =
        operation.hasFindOutcome()
            ? lookup(operation.getFindOutcome(), parts)
            : deletion(operation.getDeleteRange(), parts);
    return Sessions.with(session, combined);
  }

  private static OperationResponse lookup(FindOutcome request, List<OperationResponse> parts) {
    OperationResponse best = Collections.min(parts, Comparator.comparing(DividedWrites::knowledge));
    if (!best.outcome().getFindOutcome().getOutcome().hasDeleteRange()
        || parts.stream().map(OperationResponse::outcome).allMatch(best.outcome()::equals)) {
      return best;
    }
    // The other shards may not have deleted their rows.
    Outcome.Builder partial = best.outcome().toBuilder();
    partial
        .getFindOutcomeBuilder()
        .getOutcomeBuilder()
        .getDeleteRangeBuilder()
        .setNext(RangeDeletes.start(request.getWrite().getDeleteRange()));
    return new OperationResponse(best.header(), partial.build());
  }

  private static Knowledge knowledge(OperationResponse lookup) {
    Outcome found = lookup.outcome().getFindOutcome().getOutcome();
    if (lookup.outcome().hasError()) {
      return Knowledge.NO_ANSWER;
    }
    if (found.hasError() && FORGOTTEN.contains(failure(found))) {
      return Knowledge.FORGOTTEN;
    }
    return found.hasError() && failure(found) == Failure.FENCED
        ? Knowledge.FENCED
        : Knowledge.APPLIED;
  }

  /**
   * A refusal would hide the rows that other shards deleted, so the caller then repeats the step.
   */
  private static OperationResponse deletion(DeleteRange range, List<OperationResponse> parts) {
    long deleted =
        parts.stream().mapToLong(part -> part.outcome().getDeleteRange().getDeleted()).sum();
    Optional<OperationResponse> failed =
        parts.stream()
            .filter(part -> part.outcome().hasError())
            .min(Comparator.comparing(part -> failure(part.outcome()).definite()));
    if (failed.isPresent() && (deleted == 0 || !failure(failed.get().outcome()).definite())) {
      return failed.get();
    }
    ByteString next =
        parts.stream()
            .map(part ->
                part.outcome().hasError()
                    ? RangeDeletes.start(range)
                    : part.outcome().getDeleteRange().getNext())
            .filter(key -> !key.isEmpty())
            .min(ByteString.unsignedLexicographicalComparator())
            .orElse(ByteString.EMPTY);
    OperationResponse served =
        parts.stream().filter(part -> !part.outcome().hasError()).findFirst().orElseThrow();
    return new OperationResponse(
        served.header(),
        Outcome.newBuilder()
            .setDeleteRange(DeleteRangeResult.newBuilder().setDeleted(deleted).setNext(next))
            .build());
  }

  private static Failure failure(Outcome outcome) {
    return Failure.of(outcome.getError().getCode());
  }
}
