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
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

class SimulationTest {
  private static final int FEW_SEEDS = 20;

  /** The length of the slow series; {@code -Dcapstan.simulation.seeds=10000} runs more. */
  private static final int SEEDS = Integer.getInteger("capstan.simulation.seeds", 2_000);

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
            .filter(
                each ->
                    each.cells().stream()
                        .anyMatch(cell -> cell.mechanism() == Mechanism.SLICE_MOVED))
            .count();
    assertTrue(
        reads > 10L * SEEDS && moved > SEEDS / 10, reads + " reads, " + moved + " runs with moves");
  }

  @Test
  @Tag("slow")
  void aSessionThatTreatsALocalWriteAsGlobalIsDetected() {
    String violation =
        assertFound("local-write-as-global", () -> broken("local-write-as-global"), true);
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
                .map(
                    held ->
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
        LongStream.rangeClosed(1, FEW_SEEDS)
            .mapToObj(seed -> new Plan(seed, 9, 1, 2, 0, steps, 14_000, true))
            .filter(each -> run(each, anySources).violation().orElse("").contains("LEVEL_SESSION"))
            .findFirst()
            .orElseThrow();

    assertEquals(Optional.empty(), run(plan, Substitutes.NONE).violation());
  }

  private static List<Outcome> runWithoutViolations(int seeds, boolean hasRegions) {
    List<Outcome> outcomes =
        LongStream.rangeClosed(1, seeds)
            .parallel()
            .mapToObj(seed -> run(Plan.of(seed, hasRegions), Substitutes.NONE))
            .toList();
    assertEquals(
        List.of(), outcomes.stream().filter(each -> each.violation().isPresent()).toList());
    return outcomes;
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
    for (long seed = 1; seed <= 50; seed++) {
      Outcome outcome = run(Plan.of(seed), PlantedBug.COMPARISON_SKIPPED.plant());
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
  @ValueSource(
      strings = {"answer-before-quorum", "lost-hints", "stale-session-floor", "wall-clock-lww"})
  void aBrokenModeIsDetected(String fault) {
    assertFound(fault, () -> broken(fault));
  }

  @Test
  void acknowledgingABatchThatWasWrittenDuringASyncIsDetected() {
    assertFound(PlantedBug.WRITTEN_DURING_SYNC.name(), PlantedBug.WRITTEN_DURING_SYNC::plant);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void aPlantedBugIsFound(PlantedBug bug) {
    assertFound(bug.name(), bug::plant);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void aBugOfRelease2IsFound(PlantedCrdtBug bug) {
    long seed =
        search(
                SEEDS_TO_FIND_A_RARE_BUG,
                seeds ->
                    seeds
                        .mapToObj(Plan::of)
                        .filter(Plan::hasCrdts)
                        .map(
                            plan ->
                                new SimulatedCluster(plan, bug.plant(), bug.plantInClients()).run())
                        .filter(
                            outcome ->
                                outcome
                                    .violation()
                                    .filter(what -> what.contains(bug.violation))
                                    .isPresent()))
            .orElseThrow(() -> new AssertionError(bug + " is not found"))
            .seed();
    assertEquals(Optional.empty(), run(Plan.of(seed), Substitutes.NONE).violation());
    System.out.printf("[measured] %s is found by seed %d%n", bug, seed);
  }

  private static void assertFound(String name, Supplier<Substitutes> planted) {
    assertFound(name, planted, false);
  }

  private static String assertFound(
      String name, Supplier<Substitutes> planted, boolean hasRegions) {

    Outcome first =
        search(
                SEEDS_TO_FIND_A_BUG,
                seeds ->
                    seeds
                        .mapToObj(seed -> run(Plan.of(seed, hasRegions), planted.get()))
                        .filter(outcome -> outcome.violation().isPresent()))
            .orElseThrow(() -> new AssertionError(name + " is not found"));
    assertEquals(
        Optional.empty(), run(Plan.of(first.seed(), hasRegions), Substitutes.NONE).violation());
    System.out.printf("[measured] %s is found by seed %d%n", name, first.seed());
    return first.violation().orElseThrow();
  }

  /** Returns the match of the lowest seed. Seeds run in parallel, in batches that grow. */
  private static Optional<Outcome> search(
      int seedsMax, Function<LongStream, Stream<Outcome>> matches) {
    Optional<Outcome> found = Optional.empty();
    for (long first = 1; found.isEmpty() && first <= seedsMax; ) {
      long last = Math.min(seedsMax, first + first / 4);
      found = matches.apply(LongStream.rangeClosed(first, last).parallel()).findFirst();
      first = last + 1;
    }
    return found;
  }

  /** Violations are rare, because replicas consult each other before they refuse an old row. */
  @Test
  @Tag("slow")
  void purgingTombstonesByAgeAloneViolatesAGuarantee() {
    assertTrue(
        LongStream.rangeClosed(1, SEEDS_TO_FIND_A_RARE_BUG)
            .filter(seed -> Plan.of(seed).purges())
            .parallel()
            .mapToObj(Plan::of)
            .anyMatch(plan -> run(purgedByAge(plan), Substitutes.NONE).violation().isPresent()));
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
        .flatMap(
            provider ->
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
