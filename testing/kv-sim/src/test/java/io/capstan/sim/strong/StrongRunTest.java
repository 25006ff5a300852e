package io.capstan.sim.strong;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import io.capstan.faults.SourceKeepsServing;
import io.capstan.faults.StaleSessionFloor;
import io.capstan.faults.TornSnapshots;
import io.capstan.faults.UncheckedFollowerReads;
import io.capstan.server.node.Substitutes;
import io.capstan.sim.strong.cluster.UnappliedCommits;
import io.capstan.sim.strong.model.Count;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

class StrongRunTest {
  private static final int SEEDS = Integer.getInteger("capstan.simulation.seeds", 2_000);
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

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(
      classes = {
        CommitBeforePrepares.class,
        IntentsVisible.class,
        NoReadValidation.class,
        NoRangeLocks.class,
        TornSnapshots.class,
        LocalStrongReads.class,
        StaleSessionFloor.class,
        SourceKeepsServing.class,
        MigrateWithoutOutcomes.class
      })
  void aBrokenServerIsFound(Class<? extends Substitutes> bug) throws Exception {
    StrongOutcome found = firstViolation(bug.getConstructor().newInstance());

    System.out.println(bug.getSimpleName() + ": seed " + found.seed() + " " + found.violation());
    assertFalse(
        found.violation().orElseThrow().matches(".*(a task failed|internal error).*"),
        found::toString);
    assertEquals(Optional.empty(), run(found.seed(), Substitutes.NONE).violation());
  }

  @Test
  @Tag("slow")
  void aFollowerThatSkipsItsLeadershipCheckIsFound() {
    assertFound(
        "no state during",
        firstViolation(seed -> run(seed, new UncheckedFollowerReads()), "no state during"));
  }

  @Test
  @Tag("slow")
  void aFollowerThatAppliesEntriesBeforeItsLeaderIsFound() {
    assertFound(
        "no state during",
        firstViolation(seed -> run(seed, new UnappliedCommits()), "no state during"));
  }

  @Test
  @Tag("slow")
  void aPackThatBypassesDeduplicationIsFound() {
    assertFound(
        "applied twice", firstViolation(seed -> run(seed, new UnrecordedPacks()), "applied twice"));
  }

  @Test
  @Tag("slow")
  void aFeedThatSkipsAnEventIsFound() {
    assertFound("the feed", firstViolation(new FeedSkipsEvents()));
  }

  /** The cache postdates its proofs, so it keeps answering when no more pages arrive. */
  @Test
  @Tag("slow")
  void aCacheThatIgnoresAPartitionIsFound() {
    UnaryOperator<NearCache.PageListener> bug =
        next -> (page, sentNanos) -> next.onPage(page, sentNanos + TimeUnit.HOURS.toNanos(1));

    assertFound(
        "staler than its bound",
        firstViolation(
            seed -> StrongRun.of(StrongPlan.of(seed), Substitutes.NONE, bug, null), "its bound"));
  }

  private static void assertFound(String text, StrongOutcome found) {
    System.out.println("seed " + found.seed() + " " + found.violation());
    assertTrue(found.violation().orElseThrow().contains(text), found::toString);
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

    String found = inNewJvm(classes + File.pathSeparator + CLASS_PATH, "search");

    System.out.println(found);
    assertTrue(found.contains("a session saw half of its own transaction"), found);
  }

  @Test
  @Tag("slow")
  void seedsReplayExactlyInAnotherJvm() throws Exception {
    assertEquals(replay(), inNewJvm(CLASS_PATH, "replay"));
  }

  /** Runs in the JVMs that the tests start. */
  public static void main(String[] arguments) {
    disableLogs();
    System.out.print(arguments[0].equals("replay") ? replay() : firstViolation(Substitutes.NONE));
  }

  private static String inNewJvm(String classPath, String task) throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Process process =
        new ProcessBuilder(
                java,
                "-Xmx512m",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classPath,
                StrongRunTest.class.getName(),
                task)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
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

  private static StrongOutcome firstViolation(Substitutes bug) {
    return firstViolation(seed -> run(seed, bug), "");
  }

  private static StrongOutcome firstViolation(LongFunction<StrongOutcome> runs, String text) {
    return LongStream.rangeClosed(1, SEEDS_TO_FIND_A_BUG)
        .mapToObj(runs)
        .filter(each -> each.violation().filter(found -> found.contains(text)).isPresent())
        .findFirst()
        .orElseThrow(() -> new AssertionError("no seed has found the bug"));
  }

  private static List<StrongOutcome> runWithoutViolations(int seeds) {
    List<StrongOutcome> outcomes =
        LongStream.rangeClosed(1, seeds)
            .parallel()
            .mapToObj(seed -> run(seed, Substitutes.NONE))
            .toList();
    assertEquals(
        List.of(), outcomes.stream().filter(each -> each.violation().isPresent()).toList());
    return outcomes;
  }

  private static StrongOutcome run(long seed, Substitutes substitutes) {
    return StrongRun.of(StrongPlan.of(seed), substitutes, null);
  }
}
