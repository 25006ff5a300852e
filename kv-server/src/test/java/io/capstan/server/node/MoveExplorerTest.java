package io.capstan.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.runtime.Threads;
import io.capstan.server.node.MoveExplorer.Property;
import io.capstan.server.node.MoveExplorer.Violation;
import io.capstan.server.node.MoveSchedule.Step;
import io.capstan.server.node.MoveSchedule.Victims;
import io.capstan.server.strong.raft.RaftNetwork;
import io.capstan.server.testing.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Replica moves under faults. {@code -Dcapstan.moves.seeds=1-200} selects the seeds of the long
 * run.
 */
class MoveExplorerTest {
  /** A run mostly waits for timeouts. */
  private static final int PARALLEL_RUNS = 4;

  @TempDir Path directory;

  @Test
  void aFewSeedsViolateNothing() throws Exception {
    assertEquals(List.of(), violations(List.of(1L, 2L, 3L)));
  }

  @Test
  @Tag("slow")
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void manySeedsViolateNothing() throws Exception {
    String[] range = System.getProperty("capstan.moves.seeds", "4-30").split("-", -1);
    List<Long> seeds =
        LongStream.rangeClosed(Long.parseLong(range[0]), Long.parseLong(range[range.length - 1]))
            .boxed()
            .toList();
    assertEquals(List.of(), violations(seeds));
  }

  @Test
  @Tag("slow")
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void findsTwoLeadersIfAVoterIsSwappedInOneStep() throws Exception {
    assertFinds(
        Property.AGREEMENT,
        schedule ->
            schedule.faults().get(0).victims() == Victims.OLD_FOLLOWERS
                && schedule.faults().get(0).network()
                    == MoveSchedule.Network.DROP_APPENDS_AND_RIVALS
                && schedule.faults().size() > 1);
  }

  @Test
  @Tag("slow")
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void findsNoLeaderIfAStayingVoterMissesTheSwap() throws Exception {
    assertFinds(
        Property.QUORUM_SERVES, schedule -> schedule.faults().get(0).victims() == Victims.STAYING);
  }

  @Test
  @Tag("slow")
  void aMoveUnderWritesNeedsOneSnapshotHoweverLongItTakes() throws Exception {
    try (MoveExplorer explorer = new MoveExplorer(directory, true)) {
      explorer.transferTime = Duration.ofSeconds(5); // many times the log that is otherwise kept
      explorer.startPurging();

      explorer.plan(explorer.replacing(explorer.follower()));

      explorer.awaitMoved();
      assertEquals(1, explorer.snapshots());
    }
  }

  @Test
  @Tag("slow")
  void aMoveToADeadNodeYieldsToTheNextPlanWhileWritesContinue() throws Exception {
    try (MoveExplorer explorer = new MoveExplorer(directory, true)) {
      explorer.stop(explorer.spare(), false);
      assertYieldsToTheNextPlan(explorer);
    }
  }

  @Test
  @Tag("slow")
  void aMoveToANodeThatAnswersButNeverCatchesUpYieldsToTheNextPlan() throws Exception {
    try (MoveExplorer explorer = new MoveExplorer(directory, true)) {
      String spare = explorer.spare();
      explorer.startPurging();
      explorer.network.drop(
          message -> message.kind() == RaftNetwork.Kind.SNAPSHOT && message.to().equals(spare));
      assertYieldsToTheNextPlan(explorer);
    }
  }

  @Test
  @Tag("slow")
  void aSwapThatRelease2LeftInItsJointConfigurationIsFinished() throws Exception {
    try (MoveExplorer explorer = new MoveExplorer(directory, false)) {
      Predicate<RaftNetwork.Message> afterTheJointEntry =
          message ->
              explorer.network.configurations().stream()
                  .anyMatch(entry -> !entry.previous().isEmpty());
      explorer.network.drop(afterTheJointEntry);
      List<String> planned = explorer.replacing(explorer.follower());
      explorer.plan(planned);
      Await.until(
          "the joint entry is in the leader's log",
          () -> explorer.network.drops(new RaftNetwork.Message(RaftNetwork.Kind.APPEND, "", "")));
      for (String id : List.of("n1", "n2", "n3", "n4")) {
        explorer.node(id).stop();
      }

      explorer.fixed = true;
      explorer.network.restore(afterTheJointEntry);
      for (String id : List.of("n1", "n2", "n3", "n4")) {
        explorer.node(id).start();
      }

      explorer.awaitMoved();
      assertEquals(planned, explorer.shard().getReplicasList());
      explorer.checkWritesSurvive();
    }
  }

  private static void assertYieldsToTheNextPlan(MoveExplorer explorer) {
    List<String> before = explorer.shard().getReplicasList();
    explorer.plan(explorer.replacing(explorer.follower()));
    Await.until("the move has begun", () -> explorer.shard().getNextReplicasCount() > 0);

    explorer.plan(before);

    explorer.awaitMoved();
    assertEquals(before, explorer.shard().getReplicasList());
  }

  /**
   * Without the fixes, runs the matching seeds up to 200 whose first fault hits the voter change.
   */
  private void assertFinds(Property violated, Predicate<MoveSchedule> promising) throws Exception {
    for (long seed = 1; seed <= 200; seed++) {
      MoveSchedule schedule = MoveSchedule.of(seed);
      if (schedule.firstStep() == Step.FIRST_CONFIGURATION && promising.test(schedule)) {
        Optional<Violation> found = run(seed, false).filter(each -> each.property == violated);
        if (found.isPresent()) {
          System.out.println(
              "[measured] without the fixes, seed "
                  + seed
                  + " violates "
                  + found.get().getMessage());
          return;
        }
      }
    }
    Assertions.fail("no seed violates " + violated);
  }

  private List<String> violations(List<Long> seeds) throws Exception {
    ExecutorService threads = Threads.fixed("explorer", PARALLEL_RUNS);
    try {
      Map<Long, Future<Optional<Violation>>> runs = new LinkedHashMap<>();
      seeds.forEach(seed -> runs.put(seed, threads.submit(() -> run(seed, true))));
      List<String> violations = new ArrayList<>();
      for (Map.Entry<Long, Future<Optional<Violation>>> run : runs.entrySet()) {
        Optional<String> found =
            run.getValue().get().map(each -> "seed " + run.getKey() + ": " + each.getMessage());
        System.out.println(found.orElse("seed " + run.getKey() + ": no violation"));
        found.ifPresent(violations::add);
      }
      return violations;
    } finally {
      threads.shutdownNow();
    }
  }

  private Optional<Violation> run(long seed, boolean fixed) throws Exception {
    try (MoveExplorer explorer = new MoveExplorer(directory.resolve("seed-" + seed), fixed)) {
      explorer.run(MoveSchedule.of(seed));
      return Optional.empty();
    } catch (Violation violation) {
      return Optional.of(violation);
    }
  }
}
