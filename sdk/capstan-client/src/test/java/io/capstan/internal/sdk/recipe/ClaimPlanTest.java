package io.capstan.internal.sdk.recipe;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.v1.Transaction;
import io.capstan.v1.TransactionResult;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClaimPlanTest {
  private static final int CANDIDATES = 9;

  @Test
  void workersGetTheFirstFreeCandidatesUnlessThePlanReportsASkip() {
    List<ByteString> keys =
        IntStream.range(0, CANDIDATES).mapToObj(i -> ByteString.copyFromUtf8("" + i)).toList();
    for (int workers = 1; workers <= 4; workers++) {
      ClaimPlan plan = new ClaimPlan(keys, workers);
      Transaction claim = plan.transaction(Collections.nCopies(workers, 1L));
      for (long bits = 0; bits < 1 << CANDIDATES; bits++) {
        BitSet free = BitSet.valueOf(new long[] {bits});
        List<ClaimPlan.Win> wins = plan.wins(evaluate(claim, free));
        if (plan.mayHaveSkipped(wins)) {
          assertTrue(free.nextClearBit(free.nextSetBit(0)) < CANDIDATES, "no gap in " + free);
        } else {
          assertEquals(
              free.stream().limit(wins.size()).boxed().toList(),
              wins.stream().map(ClaimPlan.Win::candidate).sorted().toList(),
              workers + " workers, free " + free);
        }
      }
    }
  }

  private static TransactionResult evaluate(Transaction claim, BitSet free) {
    boolean holds =
        claim.getComparisonsList().stream()
            .allMatch(each -> free.get(each.getKeys().getStart().byteAt(0) - '0'));
    var result = TransactionResult.newBuilder().setSucceeded(holds);
    for (Transaction.Step step : holds ? claim.getThenList() : claim.getOtherwiseList()) {
      var outcome = result.addStepsBuilder();
      if (step.hasNested()) {
        outcome.setNested(evaluate(step.getNested(), free));
      }
    }
    return result.build();
  }
}
