package io.capstan.sim.strong;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.capstan.client.NearCache;
import io.capstan.faults.CommitBeforePrepares;
import io.capstan.faults.FeedSkipsEvents;
import io.capstan.faults.IntentsVisible;
import io.capstan.faults.LocalStrongReads;
import io.capstan.faults.MigrateWithoutOutcomes;
import io.capstan.faults.NoRangeLocks;
import io.capstan.faults.NoReadValidation;
import io.capstan.faults.QueriesIgnoreIntents;
import io.capstan.faults.SourceKeepsServing;
import io.capstan.faults.StaleIndexEntries;
import io.capstan.faults.StaleSessionFloor;
import io.capstan.faults.TornSnapshots;
import io.capstan.faults.UncheckedFollowerReads;
import io.capstan.server.node.Substitutes;
import io.capstan.sim.Seeds;
import io.capstan.sim.strong.cluster.UnappliedCommits;
import io.capstan.sim.strong.model.Count;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

class StrongRunTest {
  private static final int SEEDS = Seeds.count(2_000);
  private static final int SEEDS_TO_FIND_A_BUG = 1_000;
  private static final int REPLAYED_SEEDS = 30;
  private static final String CLASS_PATH = System.getProperty("java.class.path");

  @BeforeAll
  static void disableLogs() {
    ((Logger) LoggerFactory.getLogger("io.capstan.server")).setLevel(Level.OFF);
  }

  @Test
  void theGuaranteesHoldForTheFirstSeeds() {
    var unused = runWithoutViolations(3);
  }

  @Test
  @Tag("slow")
  void theGuaranteesHoldWhileEveryKindOfEventOccurs() {
    List<StrongOutcome> outcomes = runWithoutViolations(SEEDS);

    for (Count event : Count.values()) {
      long seeds = outcomes.stream().filter(each -> each.counts().containsKey(event)).count();
      assertTrue(seeds > SEEDS / 50, () -> event + " occurred in only " + seeds + " seeds");
    }
  }

  static Stream<Arguments> brokenServersAndSeeds() {
    return Stream.of(
        arguments(new CommitBeforePrepares(), 1),
        arguments(new IntentsVisible(), 2),
        arguments(new NoReadValidation(), 1),
        arguments(new NoRangeLocks(), 6),
        arguments(new TornSnapshots(), 1),
        arguments(new LocalStrongReads(), 20),
        arguments(new StaleSessionFloor(), 4),
        arguments(new SourceKeepsServing(), 1),
        arguments(new MigrateWithoutOutcomes(), 15));
  }

  @Tag("slow")
  @ParameterizedTest
  @MethodSource("brokenServersAndSeeds")
  void aBrokenServerIsFound(Substitutes bug, long storedSeed) {
    StrongOutcome found =
        find(bug.getClass().getSimpleName(), storedSeed, seed -> run(seed, bug), "");

    assertFalse(
        found.violation().orElseThrow().matches(".*(a task failed|internal error).*"),
        found::toString);
    assertEquals(Optional.empty(), run(found.seed(), Substitutes.NONE).violation());
  }

  @Test
  @Tag("slow")
  void aFollowerThatSkipsItsLeadershipCheckIsFound() {
    assertFound(
        "UncheckedFollowerReads",
        3,
        seed -> run(seed, new UncheckedFollowerReads()),
        "no state during");
  }

  @Test
  @Tag("slow")
  void aFollowerThatAppliesEntriesBeforeItsLeaderIsFound() {
    assertFound(
        "UnappliedCommits", 58, seed -> run(seed, new UnappliedCommits()), "no state during");
  }

  @Test
  @Tag("slow")
  void aSnapshotOfFollowersThatAreMerelyCurrentIsFound() {
    assertFound("LateLocalViews", 618, seed -> run(seed, new LateLocalViews()), "no state during");
  }

  @Test
  @Tag("slow")
  void aPackThatBypassesDeduplicationIsFound() {
    assertFound("UnrecordedPacks", 1, seed -> run(seed, new UnrecordedPacks()), "applied twice");
  }

  @Test
  @Tag("slow")
  void aLiveRowThatIsDeletedUnreadIsFound() {
    assertFound("UnseenOverwrites", 34, seed -> run(seed, new UnseenOverwrites()), "CAUSE_EXPIRY");
  }

  @Test
  @Tag("slow")
  void combinedBatchesThatOverwriteEachOtherAreFound() {
    assertFound(
        "OverwritingMembers", 20, seed -> run(seed, new OverwritingMembers()), "wrong result");
  }

  @Test
  @Tag("slow")
  void aFeedThatSkipsAnEventIsFound() {
    assertFound("FeedSkipsEvents", 1, seed -> run(seed, new FeedSkipsEvents()), "the feed");
  }

  @Test
  @Tag("slow")
  void aQueryThatIgnoresIntentsIsFound() {
    assertFound("QueriesIgnoreIntents", 2, seed -> run(seed, new QueriesIgnoreIntents()), "Query[");
  }

  @Test
  @Tag("slow")
  void aStaleIndexEntryIsFoundByAQuery() {
    assertFound(
        "StaleIndexEntries", 7, seed -> run(seed, new StaleIndexEntries()), "does not match");
  }

  /** The final queries name no tag, so only the comparison with the rows finds such an entry. */
  @Test
  @Tag("slow")
  void aStaleIndexEntryIsFoundInTheStore() {
    assertFound(
        "StaleIndexEntries without queries",
        25,
        seed -> StrongRun.of(withoutQueries(StrongPlan.of(seed)), new StaleIndexEntries(), null),
        "stores the index records");
  }

  private static StrongPlan withoutQueries(StrongPlan plan) {
    return plan.with(
        plan.steps().stream()
            .filter(step ->
                !(step instanceof StrongPlan.Request request
                    && Workload.QUERIES.contains(request.kind())))
            .toList());
  }

  /** The cache postdates its proofs, so it keeps answering when no more pages arrive. */
  @Test
  @Tag("slow")
  void aCacheThatIgnoresAPartitionIsFound() {
    UnaryOperator<NearCache.PageListener> bug =
        next -> (page, sentNanos) -> next.onPage(page, sentNanos + TimeUnit.HOURS.toNanos(1));

    assertFound(
        "a cache that postdates its proofs",
        22,
        seed -> StrongRun.of(StrongPlan.of(seed), Substitutes.NONE, bug, null),
        "staler than its bound");
  }

  private static void assertFound(
      String bug, long storedSeed, LongFunction<StrongOutcome> runs, String text) {
    StrongOutcome found = find(bug, storedSeed, runs, text);
    assertEquals(Optional.empty(), run(found.seed(), Substitutes.NONE).violation());
  }

  /** Release 3 did not mark a row as in doubt if the transaction had also read it. */
  @Test
  @Tag("slow")
  void theHalfReadTransactionOfRelease3IsFound(@TempDir Path classes) throws Exception {
    String fixed =
        Files.readString(
            Path.of("../../kv-client/src/main/java/io/capstan/client/retry/RowBuckets.java"));
    String broken =
        fixed.replace("TransactSteps.writes(step)", "step.hasPut() || step.hasDelete()");
    assertFalse(broken.equals(fixed), "the line to break has changed");
    Path source = Files.writeString(classes.resolve("RowBuckets.java"), broken);
    assertEquals(
        0,
        ToolProvider.getSystemJavaCompiler()
            .run(
                null,
                null,
                null,
                "-proc:none",
                "-cp",
                CLASS_PATH,
                "-d",
                classes.toString(),
                source.toString()));

    String found = outputOf(startJvm(classes + File.pathSeparator + CLASS_PATH, "find"));

    System.out.println(found);
    assertTrue(found.contains("a session saw half of its own transaction"), found);
  }

  @Test
  @Tag("slow")
  void seedsReplayExactlyInAnotherJvm() throws Exception {
    Process other = startJvm(CLASS_PATH, "replay");
    try {
      assertEquals(replay(), outputOf(other));
    } finally {
      other.destroy();
    }
  }

  /** Runs in the JVMs that the tests start. */
  public static void main(String[] arguments) {
    disableLogs();
    System.out.print(
        arguments[0].equals("replay")
            ? replay()
            : find("the half-read transaction", 43, seed -> run(seed, Substitutes.NONE), ""));
  }

  private static Process startJvm(String classPath, String task) throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    return new ProcessBuilder(
            java,
            "-Xmx512m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            classPath,
            StrongRunTest.class.getName(),
            task)
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .start();
  }

  private static String outputOf(Process process) throws IOException {
    try {
      return new String(process.getInputStream().readAllBytes(), UTF_8);
    } finally {
      process.destroy();
    }
  }

  private static String replay() {
    return LongStream.rangeClosed(1, REPLAYED_SEEDS)
        .mapToObj(seed -> run(seed, Substitutes.NONE).toString())
        .collect(Collectors.joining("\n"));
  }

  /** Returns a run whose violation contains the text. */
  private static StrongOutcome find(
      String bug, long storedSeed, LongFunction<StrongOutcome> runs, String text) {
    return Seeds.find(
        bug,
        storedSeed,
        SEEDS_TO_FIND_A_BUG,
        seed ->
            Optional.of(runs.apply(seed))
                .filter(each -> each.violation().filter(what -> what.contains(text)).isPresent()));
  }

  private static List<StrongOutcome> runWithoutViolations(int seeds) {
    return Seeds.runWithoutViolations(
        Seeds.series(seeds), seed -> run(seed, Substitutes.NONE), StrongOutcome::violation);
  }

  private static StrongOutcome run(long seed, Substitutes substitutes) {
    return StrongRun.of(StrongPlan.of(seed), substitutes, null);
  }
}
