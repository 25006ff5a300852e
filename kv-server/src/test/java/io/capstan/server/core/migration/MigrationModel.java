package io.capstan.server.core.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.OwnershipRecord;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.migration.MigrationRun.Stage;
import io.capstan.v1.Migration;
import io.capstan.v1.SliceRange;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One state of two shards that migrate a slice there and back. The slice holds one counter.
 *
 * <p>Any run may stall forever at any step, which covers crashes and lost messages, or continue
 * after later runs, which covers delays and deposed leaders.
 *
 * @param queue the migrations in the metadata
 * @param duplicates duplicated steps that the network may deliver at any later time
 */
record MigrationModel(
    List<Side> shards, List<Migration> queue, Set<Run> runs, List<Sent> duplicates, Budget budget) {
  private static final SliceRange SLICE = SliceRanges.between(1, 2);
  private static final int ABSENT = -1;

  /** A shard's transition function. */
  interface Rules {
    @Nullable OwnershipRecord apply(OwnershipRecord state, MigrationStep step);
  }

  record Side(OwnershipRecord state, int counter) {
    boolean serves() {
      return SliceRanges.contains(state.getServed(), SLICE);
    }
  }

  /** A run, with the value that it has read for its next chunk, if any. */
  record Run(Migration migration, MigrationRun at, @Nullable Integer read) {}

  record Sent(int shard, MigrationStep step, int counter) {}

  /** The events that may still happen. The counter counts down, so it must equal {@code writes}. */
  record Budget(int runs, int writes, int duplicates) {}

  static MigrationModel initial(Budget budget) {
    Migration.Builder migration = Migration.newBuilder().setSlices(SLICE);
    return new MigrationModel(
        List.of(
            new Side(Ownership.initial(SliceRanges.between(0, 2)), budget.writes),
            new Side(Ownership.initial(SliceRanges.NONE), ABSENT)),
        List.of(
            migration.setId(1).setTarget(1).build(),
            migration.setId(2).setSource(1).setTarget(0).build()),
        Set.of(),
        List.of(),
        budget);
  }

  /** Asserts that at most one shard serves the slice, and that it has every write. */
  void checkSafe() {
    List<Side> serving = shards.stream().filter(Side::serves).toList();
    assertTrue(serving.size() <= 1, "two shards serve the slice");
    serving.forEach(side -> assertEquals(budget.writes, side.counter, "a write was lost"));
    for (Run run : runs) {
      if (run.at.onlyCleansUp()
          && !queue.isEmpty()
          && queue.get(0).getId() == run.migration.getId()) {
        assertTrue(
            shards.get(1 - run.at.shard(run.migration)).serves(), "a needed shard may be removed");
      }
    }
  }

  /** Asserts that one undisturbed run ends the migration, with one copy where it is routed. */
  void checkResumable(Rules rules) {
    MigrationModel model = withoutRuns().startRun();
    Migration last = queue.get(0);
    while (!model.runs.isEmpty()) {
      last = model.queue.get(0);
      model = model.advance(model.runs.iterator().next(), rules).get(0);
    }
    int owner = last.getSwitched() ? last.getTarget() : last.getSource();
    assertEquals(queue.size() - 1, model.queue.size(), "the migration is stuck");
    assertTrue(model.shards.get(owner).serves(), "requests are routed to the wrong shard");
    assertEquals(ABSENT, model.shards.get(1 - owner).counter, "rows are left over");
  }

  MigrationModel withoutRuns() {
    return new MigrationModel(shards, queue, Set.of(), List.of(), new Budget(1, budget.writes, 0));
  }

  List<MigrationModel> successors(Rules rules) {
    List<MigrationModel> next = new ArrayList<>();
    for (Run run : runs) {
      next.addAll(advance(run, rules));
      if (run.at.stage() == Stage.COPY) { // runs differ in their number of chunks
        next.add(replace(run, run.at.completed(), null));
      }
    }
    for (Sent duplicate : duplicates) {
      next.add(
          new MigrationModel(
              with(duplicate.shard, deliver(duplicate, rules)), queue, runs, List.of(), budget));
    }
    for (int shard = 0; shard < 2 && budget.writes > 0; shard++) {
      Side side = shards.get(shard);
      if (side.serves()) {
        Budget left = new Budget(budget.runs, budget.writes - 1, budget.duplicates);
        next.add(
            new MigrationModel(
                with(shard, new Side(side.state, left.writes)), queue, runs, duplicates, left));
      }
    }
    if (!queue.isEmpty() && budget.runs > 0) {
      next.add(startRun());
      next.add(withQueue(List.of(queue.get(0).toBuilder().setCanceled(true).build())).startRun());
    }
    return next;
  }

  private MigrationModel startRun() {
    Set<Run> more = new HashSet<>(runs);
    more.add(new Run(queue.get(0), MigrationRun.start(queue.get(0)), null));
    return new MigrationModel(
        shards,
        queue,
        Set.copyOf(more),
        duplicates,
        new Budget(budget.runs - 1, budget.writes, budget.duplicates));
  }

  private List<MigrationModel> advance(Run run, Rules rules) {
    Stage stage = run.at.stage();
    if (stage == Stage.SWITCH || stage == Stage.FINISH) {
      return List.of(propose(run).replace(run, run.at.completed(), null));
    }
    boolean copies = stage == Stage.COPY || stage == Stage.COPY_REST;
    if (copies && run.read == null) {
      return List.of(replace(run, run.at, shards.get(run.migration.getSource()).counter));
    }
    Sent sent =
        new Sent(
            run.at.shard(run.migration),
            run.at.step(run.migration).build(),
            run.read == null ? ABSENT : run.read);
    Side side = deliver(sent, rules);
    MigrationRun at = side == null ? null : run.at.accepted(side.state);
    Set<Run> after = replace(run, copies && at != null ? at.completed() : at, null).runs;
    MigrationModel once =
        new MigrationModel(with(sent.shard, side), queue, after, duplicates, budget);
    Budget left = new Budget(budget.runs, budget.writes, budget.duplicates - 1);
    return left.duplicates < 0
        ? List.of(once)
        : List.of(once, new MigrationModel(once.shards, queue, after, List.of(sent), left));
  }

  private MigrationModel propose(Run run) {
    if (queue.isEmpty() || queue.get(0).getId() != run.migration.getId()) {
      return this;
    }
    List<Migration> after = new ArrayList<>(queue);
    Migration running = after.remove(0);
    if (run.at.stage() == Stage.SWITCH) {
      after.add(0, running.toBuilder().setSwitched(true).build());
    }
    return withQueue(after);
  }

  private @Nullable Side deliver(Sent sent, Rules rules) {
    Side before = shards.get(sent.shard);
    OwnershipRecord after = rules.apply(before.state, sent.step);
    if (after == null) {
      return null;
    }
    if (sent.step.hasSweep() && Ownership.isSweeping(after)) {
      return new Side(Ownership.swept(after, null), ABSENT);
    }
    return new Side(
        after, after.getChunks() > before.state.getChunks() ? sent.counter : before.counter);
  }

  private List<Side> with(int shard, @Nullable Side side) {
    if (side == null) {
      return shards;
    }
    return shard == 0 ? List.of(side, shards.get(1)) : List.of(shards.get(0), side);
  }

  private MigrationModel withQueue(List<Migration> other) {
    return new MigrationModel(shards, other, runs, duplicates, budget);
  }

  private MigrationModel replace(Run run, @Nullable MigrationRun at, @Nullable Integer read) {
    Set<Run> after = new HashSet<>(runs);
    after.remove(run);
    if (at != null && at.stage() != Stage.DONE) {
      after.add(new Run(run.migration, at, read));
    }
    return new MigrationModel(shards, queue, Set.copyOf(after), duplicates, budget);
  }
}
