package io.capstan.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.eventual.antientropy.Rebuild;
import io.capstan.server.node.FaultProvider;
import io.capstan.server.node.Seams;
import io.capstan.server.node.Substitutes;
import io.capstan.v1.Quorum;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

class SimulationTest {
  private static final int FEW_SEEDS = 20;

  private static final int SEEDS = Seeds.count(2_000);
  private static final int SEEDS_TO_FIND_A_RARE_BUG = 10_000;
  private static final int SEEDS_TO_FIND_A_BUG = 1_000;
  private static final double COVERAGE_PERCENT_MIN = 1;

  @BeforeAll
  static void disableLogs() {
    ((Logger) LoggerFactory.getLogger("io.capstan.server")).setLevel(Level.OFF);
  }

  @Test
  void theGuaranteesHoldForTheFirstSeeds() {
    var unused = runWithoutViolations(FEW_SEEDS, false);
  }

  @Test
  void theGuaranteesHoldInRegionsForTheFirstSeeds() {
    var unused = runWithoutViolations(5, true);
  }

  @Test
  @Tag("slow")
  void theGuaranteesHoldInRegions() {
    List<Outcome> outcomes = runWithoutViolations(SEEDS, true);
    long reads =
        outcomes.stream()
            .mapToLong(each -> each.reads().getOrDefault(io.capstan.v1.Level.LEVEL_SESSION, 0L))
            .sum();
    long moved =
        outcomes.stream()
            .filter(each ->
                each.cells().stream().anyMatch(cell -> cell.mechanism() == Mechanism.SLICE_MOVED))
            .count();
    assertTrue(
        reads > 10L * SEEDS && moved > SEEDS / 10, reads + " reads, " + moved + " runs with moves");
  }

  @Test
  @Tag("slow")
  void aSessionThatTreatsALocalWriteAsGlobalIsDetected() {
    String violation =
        assertFound("local-write-as-global", 7, () -> broken("local-write-as-global"), true);
    assertTrue(violation.contains("LEVEL_SESSION"), violation);
  }

  @Test
  @Tag("slow")
  void aRebuildThatIgnoresItsOwnRegionIsDetected() {
    Substitutes anySources =
        new Substitutes() {
          @Override
          public List<Rebuild.Held> rebuiltSlices(List<Rebuild.Held> own) {
            return own.stream()
                .map(held ->
                    new Rebuild.Held(
                        held.slice(), QuorumRule.of(held.others(), held.sources().size())))
                .toList();
          }
        };
    Quorum local = Quorum.QUORUM_LOCAL_MAJORITY;
    List<Step> steps =
        List.of(
            new Step.Travel(0, 0, "eu"),
            new Step.Cut(500, Set.of("n1", "n2", Regions.clientsIn("eu"))),
            new Step.Write(1_500, 0, 0, false, 0, local),
            new Step.Kill(3_000, "n1"),
            new Step.Kill(3_000, "n2"),
            new Step.Cut(4_000, Set.of("n2")),
            new Step.Wipe(5_000, "n1"),
            new Step.Read(12_000, 0, 0, io.capstan.v1.Level.LEVEL_SESSION, local));
    Plan plan =
        Seeds.find(
            "a rebuild from any sources",
            1,
            FEW_SEEDS,
            seed ->
                Optional.of(new Plan(seed, 9, 1, 2, 0, steps, 14_000, true))
                    .filter(each -> violates(run(each, anySources), "LEVEL_SESSION")));

    assertEquals(Optional.empty(), run(plan, Substitutes.NONE).violation());
  }

  private static List<Outcome> runWithoutViolations(int seeds, boolean hasRegions) {
    return Seeds.runWithoutViolations(
        Seeds.series(seeds),
        seed -> run(Plan.of(seed, hasRegions), Substitutes.NONE),
        Outcome::violation);
  }

  @Test
  @Tag("slow")
  void theGuaranteesHoldForEveryMechanismUnderEveryFault() {
    List<Outcome> outcomes = runWithoutViolations(SEEDS, false);

    for (var level :
        List.of(
            io.capstan.v1.Level.LEVEL_SESSION,
            io.capstan.v1.Level.LEVEL_BOUNDED,
            io.capstan.v1.Level.LEVEL_EVENTUAL)) {
      long reads = outcomes.stream().mapToLong(each -> each.reads().getOrDefault(level, 0L)).sum();
      assertTrue(reads > 10L * SEEDS, () -> reads + " reads at " + level);
    }
    long purged = outcomes.stream().mapToLong(Outcome::purged).sum();
    assertTrue(purged > SEEDS, () -> purged + " deleted rows removed");
    CoverageTable table = new CoverageTable();
    outcomes.forEach(table::add);
    table.print(System.out);
    for (Fault fault : Fault.values()) {
      for (Mechanism mechanism : Mechanism.values()) {
        double percent = table.percent(new Coverage.Cell(fault, mechanism));
        assertTrue(percent >= COVERAGE_PERCENT_MIN, () -> printed(table));
      }
    }
  }

  private static String printed(CoverageTable table) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    table.print(new PrintStream(bytes, true, StandardCharsets.UTF_8));
    return "coverage is too low\n" + bytes.toString(StandardCharsets.UTF_8);
  }

  /** Rebuilds, moves and purge rounds send the same requests. */
  @Test
  @Tag("slow")
  void onlyAntiEntropyCountsAsComparisonCoverage() {
    List<Outcome> outcomes =
        Seeds.inParallel(
            LongStream.rangeClosed(1, 50),
            seed -> run(Plan.of(seed), PlantedBug.COMPARISON_SKIPPED.plant()));
    for (Outcome outcome : outcomes) {
      assertTrue(
          outcome.cells().stream().noneMatch(cell -> cell.mechanism() == Mechanism.COMPARISON),
          outcome::toString);
    }
  }

  @Test
  void theSameSeedGivesTheSameRun() {
    assertEquals(run(Plan.of(3, true), Substitutes.NONE), run(Plan.of(3, true), Substitutes.NONE));
    assertEquals(run(Plan.of(7), Substitutes.NONE), run(Plan.of(7), Substitutes.NONE));
  }

  @ParameterizedTest
  @CsvSource({
    "answer-before-quorum, 3",
    "lost-hints, 3",
    "stale-session-floor, 4",
    "wall-clock-lww, 1"
  })
  void aBrokenModeIsDetected(String fault, long seed) {
    assertFound(fault, seed, () -> broken(fault), false);
  }

  @Test
  void acknowledgingABatchThatWasWrittenDuringASyncIsDetected() {
    aPlantedBugIsFound(PlantedBug.WRITTEN_DURING_SYNC);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void aPlantedBugIsFound(PlantedBug bug) {
    assertFound(bug.name(), bug.seed, bug::plant, false);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void aBugOfRelease2IsFound(PlantedCrdtBug bug) {
    Outcome found =
        Seeds.find(
            bug.name(),
            bug.seed,
            SEEDS_TO_FIND_A_RARE_BUG,
            seed ->
                Optional.of(Plan.of(seed))
                    .filter(Plan::hasCrdts)
                    .map(
                        plan -> new SimulatedCluster(plan, bug.plant(), bug.plantInClients()).run())
                    .filter(outcome -> violates(outcome, bug.violation)));
    assertEquals(Optional.empty(), run(Plan.of(found.seed()), Substitutes.NONE).violation());
  }

  private static String assertFound(
      String name, long storedSeed, Supplier<Substitutes> planted, boolean hasRegions) {
    Outcome found =
        Seeds.find(
            name,
            storedSeed,
            SEEDS_TO_FIND_A_BUG,
            seed ->
                Optional.of(run(Plan.of(seed, hasRegions), planted.get()))
                    .filter(outcome -> outcome.violation().isPresent()));
    assertEquals(
        Optional.empty(), run(Plan.of(found.seed(), hasRegions), Substitutes.NONE).violation());
    return found.violation().orElseThrow();
  }

  private static boolean violates(Outcome outcome, String text) {
    return outcome.violation().filter(what -> what.contains(text)).isPresent();
  }

  /** Violations are rare, because replicas consult each other before they refuse an old row. */
  @Test
  @Tag("slow")
  void purgingTombstonesByAgeAloneViolatesAGuarantee() {
    Outcome found =
        Seeds.find(
            "purging by age",
            68,
            SEEDS_TO_FIND_A_RARE_BUG,
            seed ->
                Optional.of(Plan.of(seed))
                    .filter(Plan::purges)
                    .map(plan -> run(purgedByAge(plan), Substitutes.NONE))
                    .filter(outcome -> outcome.violation().isPresent()));
    assertEquals(Optional.empty(), run(Plan.of(found.seed()), Substitutes.NONE).violation());
  }

  private static Plan purgedByAge(Plan plan) {
    List<Step> steps = new ArrayList<>(plan.steps());
    for (long millis = 0; millis < plan.lastsMillis(); millis += 500) {
      steps.add(new Step.PurgeByAge(millis));
    }
    return plan.with(steps);
  }

  @Test
  void aFailingPlanIsShrunkToAFewSteps() {
    Substitutes broken = broken("wall-clock-lww");
    Plan plan = Plan.of(1);

    Plan least =
        plan.with(
            Shrinker.of(
                plan.steps(), steps -> run(plan.with(steps), broken).violation().isPresent()));

    assertTrue(run(least, broken).violation().isPresent());
    assertTrue(least.steps().size() <= 4, () -> least.steps().toString());
  }

  private static Substitutes broken(String fault) {
    return ServiceLoader.load(FaultProvider.class).stream()
        .flatMap(provider ->
            provider
                .get()
                .inject(new io.capstan.server.config.Fault(fault, ""), Seams.system())
                .stream())
        .findFirst()
        .orElseThrow()
        .substitutes();
  }

  private static Outcome run(Plan plan, Substitutes substitutes) {
    return new SimulatedCluster(plan, substitutes).run();
  }
}
