package io.capstan.server.core;

import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.transaction.CombinedPlans;
import io.capstan.server.core.transaction.Steps;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * The deduplication of a transaction that has several requests as members
 * (protocols/transactions.md R43).
 */
final class CombinedDecision {
  /** Not a conflict, after which the leader would submit the same decision again. */
  private static final WriteOutcome NOT_ALL_NEW =
      Outcomes.refused(Failure.UNAVAILABLE, "one of the combined requests is not new");

  private CombinedDecision() {}

  /**
   * Decides the transaction if every member is new. Records each member's outcome if the
   * transaction commits, and otherwise records nothing.
   *
   * @param once returns a request's recorded outcome or its refusal, or else gets an outcome from
   *     the supplier, and records that if it is final
   */
  static WriteOutcome apply(
      Command combined,
      BiFunction<Command, Supplier<WriteOutcome>, WriteOutcome> once,
      Supplier<WriteOutcome> decide) {
    Set<Object> ids = new HashSet<>();
    for (Command.Member member : combined.getMembersList()) {
      Command request = member.getRequest();
      // A conflict is never recorded, so only a new request gets one.
      if (!once.apply(request, () -> Steps.CONFLICT).getConflict() || !isFirst(request, ids)) {
        return NOT_ALL_NEW;
      }
    }
    WriteOutcome whole = decide.get();
    if (whole.getApplied()) {
      List<WriteOutcome> outcomes = CombinedPlans.divide(combined, whole);
      for (int i = 0; i < outcomes.size(); i++) {
        WriteOutcome outcome = outcomes.get(i);
        // A session keeps no outcome of a request that a later member has reported as complete.
        var unused = once.apply(combined.getMembers(i).getRequest(), () -> outcome);
      }
    }
    return whole;
  }

  /** Adds a request's id to those of the earlier members, and returns false if it is among them. */
  private static boolean isFirst(Command request, Set<Object> ids) {
    if (request.getSession() != 0) {
      return ids.add(List.of(SessionKey.of(request), request.getSequence()));
    }
    return !request.hasIdempotency() || ids.add(request.getIdempotency().getId());
  }
}
