package io.capstan.internal.sdk.recipe;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.v1.Transaction;
import io.capstan.v1.TransactionResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * One transaction that claims an item for each of several workers. The candidates are dealt to the
 * workers in turn, and each worker gets the first of its own that is still free. If other clients
 * have meanwhile taken the first candidates, the workers therefore get exactly the next ones.
 *
 * @param candidates the items that were last seen free, in order; at least one for each worker
 */
record ClaimPlan(List<ByteString> candidates, int workers) {
  /** The most candidates of one worker, each of which is nested in the previous one. */
  static final int DEPTH_MAX = Limits.TRANSACTION_DEPTH_MAX - 1;

  /** The most candidates in all. Each takes a nested transaction, two comparisons and two steps. */
  static final int CANDIDATES_MAX = Limits.BATCH_OPERATIONS_MAX / 5;

  /** The index of the candidate that a worker got, and its value if the response includes it. */
  record Win(int worker, int candidate, Optional<ByteString> value) {}

  /** Returns the transaction, given the lease of each worker. */
  Transaction transaction(List<Long> leases) {
    Transaction.Builder all = Transaction.newBuilder();
    for (int worker = 0; worker < workers; worker++) {
      all.addThenBuilder().setNested(firstFree(worker, leases.get(worker)));
    }
    return all.build();
  }

  private Transaction firstFree(int candidate, long lease) {
    Transaction.Builder claim = Claim.ifFree(candidates.get(candidate), lease);
    if (candidate + workers < candidates.size()) {
      claim.addOtherwiseBuilder().setNested(firstFree(candidate + workers, lease));
    }
    return claim.build();
  }

  List<Win> wins(TransactionResult all) {
    List<Win> wins = new ArrayList<>();
    for (int worker = 0; worker < workers; worker++) {
      TransactionResult result = all.getSteps(worker).getNested();
      int candidate = worker;
      while (!result.getSucceeded() && result.getStepsCount() > 0) {
        result = result.getSteps(0).getNested();
        candidate += workers;
      }
      if (result.getSucceeded()) {
        wins.add(new Win(worker, candidate, Claim.valueIn(result.getSteps(1).getRange())));
      }
    }
    return wins;
  }

  /** Returns whether a win comes after a candidate that no worker tried, which may be free. */
  boolean mayHaveSkipped(List<Win> wins) {
    var won = wins.stream().mapToInt(Win::candidate).summaryStatistics();
    return !wins.isEmpty() && won.getMax() > won.getMin() + workers;
  }

  /** Returns how many candidates per worker the contention that this plan met calls for. */
  int depthNeeded(List<Win> wins) {
    int lost = wins.stream().mapToInt(win -> win.candidate() / workers).max().orElse(0);
    return wins.size() < workers ? DEPTH_MAX : Math.min(DEPTH_MAX, 1 + 4 * lost);
  }
}
