package io.capstan.server.core.migration;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.CopyBookmark;
import io.capstan.log.v1.MigrationStep;
import io.capstan.server.core.migration.MigrationModel.Budget;
import io.capstan.server.core.migration.MigrationModel.Rules;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Every interleaving of a bounded number of runs, writes, cancellations and duplicated steps. */
class MigrationExplorerTest {
  private static final Budget SMALL = new Budget(2, 2, 1);

  @Test
  void everyStateOfTwoRunsIsSafeAndResumable() {
    assertTrue(explore(SMALL, Ownership::apply) > 10_000);
  }

  @Test
  @Tag("slow")
  void everyStateOfThreeRunsIsSafeAndResumable() {
    assertTrue(explore(new Budget(3, 1, 1), Ownership::apply) > 100_000);
  }

  @Test
  @Tag("slow")
  void everyStateOfRunsThatKeepTheTargetsRowsIsSafeAndResumable() {
    Rules resuming =
        (state, step) -> {
          MigrationStep.Builder marked = step.toBuilder().setResume(true);
          if (step.hasChunk()) {
            marked.getChunkBuilder().setBookmark(CopyBookmark.getDefaultInstance());
          }
          return Ownership.apply(state, marked.build());
        };
    assertTrue(explore(SMALL, resuming) > 10_000);
  }

  @ParameterizedTest
  @EnumSource(names = {"CHUNK", "ACTIVATE", "FREEZE"})
  void findsAStepThatIgnoresItsAttempt(MigrationStep.KindCase kind) {
    Rules unfenced =
        (state, step) ->
            Ownership.apply(
                state,
                step.getKindCase() == kind
                    ? step.toBuilder().setAttempt(state.getAttempt()).build()
                    : step);

    assertThrows(AssertionError.class, () -> explore(new Budget(2, 1, 0), unfenced));
  }

  @Test
  void findsASourceThatDoesNotFreeze() {
    Rules stillServing = (state, step) -> step.hasFreeze() ? state : Ownership.apply(state, step);

    assertThrows(AssertionError.class, () -> explore(SMALL, stillServing));
  }

  /** Checks all reachable states, and returns their number. */
  private static int explore(Budget budget, Rules rules) {
    Set<MigrationModel> seen = new HashSet<>();
    Set<MigrationModel> resumable = new HashSet<>();
    ArrayDeque<MigrationModel> open = new ArrayDeque<>(List.of(MigrationModel.initial(budget)));
    while (!open.isEmpty()) {
      MigrationModel model = open.remove();
      model.checkSafe();
      if (!model.queue().isEmpty() && resumable.add(model.withoutRuns())) {
        model.checkResumable(rules);
      }
      model.successors(rules).stream().filter(seen::add).forEach(open::add);
    }
    return seen.size();
  }
}
