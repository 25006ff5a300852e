package io.capstan.server.cluster.conversion;

import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.protocol.Conversions;
import io.capstan.server.cluster.conversion.ConversionSource.GapException;
import io.capstan.v1.Conversion;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConversionDriverTest {
  private final DrivenCluster cluster = new DrivenCluster();

  @Test
  void theLastChangesAreReadAfterAllMembersAndReplicasHavePaused() {
    cluster.begin();
    assertEquals(
        "claim, batch 1, save, batch 2, batch 3, changes, pause, drain n1, drain n2, drain n3, fence, changes, seal 7, swap",
        String.join(", ", cluster.steps));
    assertConverted();
    cluster.waitSeconds(1);
    assertEquals(0, cluster.time.pending());
  }

  @Test
  void aSilentMemberPreventsThePause() {
    cluster.fail("n3");
    cluster.begin();
    cluster.waitSeconds(60);
    assertEquals(0, cluster.count("pause"));
    assertEquals(1, cluster.count("claim"));
    assertTrue(cluster.count("save") <= 7, cluster.steps::toString);
    assertEquals("all nodes to respond (n3)", waitingFor());
    assertFinishesWithoutFaults();
  }

  @Test
  void aFailedRunSpendsNoEpochWhileAMemberIsDownAndContinuesWhereItWas() {
    cluster.fail("batch 3");
    cluster.fail("n3");
    cluster.begin();
    long epoch = cluster.view.get().epoch();
    cluster.waitSeconds(60);
    assertEquals(epoch, cluster.view.get().epoch());
    assertFinishesWithoutFaults();
    assertEquals(1, cluster.count("batch 2"));
    assertEquals(2, cluster.count("batch 3"));
  }

  @Test
  void noRowFollowsTheFirstBatchUntilItsPositionIsSaved() {
    cluster.fail("save");
    cluster.begin();
    cluster.waitSeconds(60);
    assertEquals(0, cluster.count("batch 2"));
    assertTrue(cluster.count("claim") < 12, cluster.steps::toString);
    assertFinishesWithoutFaults();
  }

  @ParameterizedTest
  @CsvSource({"1000,fewer writes", "1,faster responses"})
  void slowRoundsNeverForceAPause(int rows, String need) {
    cluster.rowsPerBatch = rows;
    cluster.faults.put("changes", () -> cluster.time.delay(Duration.ofSeconds(2)));
    cluster.begin();
    cluster.waitSeconds(60);
    assertEquals(0, cluster.count("pause"));
    assertTrue(waitingFor().startsWith(need), waitingFor());
    assertFinishesWithoutFaults();
  }

  @ParameterizedTest
  @ValueSource(strings = {"pause response", "drain n2", "fence", "seal 7", "swap"})
  void aFailedPauseEndsAtOnceAndIsRepeatedLessAndLessOften(String step) {
    cluster.fail(step);
    cluster.begin();
    assertEquals(Conversion.State.STATE_COPYING, cluster.keyspace().getConversion().getState());
    assertEquals(1, cluster.count("reopen shards"));
    cluster.waitSeconds(50);
    assertEquals(5, cluster.count("pause"));
    assertFinishesWithoutFaults();
  }

  @Test
  void aPauseThatKeepsFailingFailsTheConversion() {
    cluster.fail("fence");
    cluster.begin();
    cluster.waitSeconds(900);
    assertEquals(20, cluster.count("pause"));
    assertEquals(20, cluster.count("reopen shards"));
    String failure = cluster.keyspace().getConversion().getFailure();
    assertTrue(failure.contains("20 times (fence)"), failure);
    assertEquals(Map.of("rows", 1L), cluster.driver.stuck());
  }

  @Test
  void aConversionIsStuckOnlyWhileItWaits() {
    CompletableFuture<Void> write = new CompletableFuture<>();
    cluster.faults.put("batch 2", () -> write);
    cluster.fail("n3");
    cluster.begin();
    assertEquals(Map.of("rows", 0L), cluster.driver.stuck());
    write.complete(null);
    assertEquals(Map.of("rows", 1L), cluster.driver.stuck());
    assertFinishesWithoutFaults();
    assertEquals(Map.of(), cluster.driver.stuck());
  }

  @Test
  void aPauseThatTakesTooLongIsAbandonedAndNeverSwaps() {
    CompletableFuture<Void> seal = new CompletableFuture<>();
    cluster.faults.put("seal 7", () -> seal);
    cluster.begin();
    cluster.waitSeconds(2);
    assertTrue(Conversions.isPaused(cluster.keyspace()));
    cluster.waitSeconds(1);
    assertFalse(Conversions.isPaused(cluster.keyspace()));
    seal.complete(null);
    assertEquals(0, cluster.count("swap"));
    assertFinishesWithoutFaults();
  }

  @Test
  void aSwapWhoseResponseIsLostIsStillAnnounced() {
    cluster.fail("swap response");
    cluster.begin();
    assertConverted();
  }

  @Test
  void aNewLeaderEndsThePauseEvenIfAMemberIsDown() {
    cluster.faults.put("seal 7", CompletableFuture::new);
    cluster.begin();
    cluster.leads = false;
    cluster.waitSeconds(5);
    assertTrue(Conversions.isPaused(cluster.keyspace()));
    assertEquals(List.of(), cluster.driver.progress());

    cluster.fail("n3");
    cluster.leads = true;
    cluster.time.advance(Duration.ofMillis(100));
    assertFalse(Conversions.isPaused(cluster.keyspace()));
    assertEquals(1, cluster.count("reopen shards"));
    assertFinishesWithoutFaults();
  }

  @Test
  void gapsRestartTheCopyAndFinallyFailIt() {
    cluster.faults.put("read", () -> failedFuture(new GapException("a gap")));
    cluster.begin();
    assertEquals(3, cluster.count("restart"));
    String failure = cluster.keyspace().getConversion().getFailure();
    assertTrue(failure.contains("4 times (a gap); raise"), failure);
  }

  private String waitingFor() {
    return cluster.driver.progress().get(0).getWaitingFor();
  }

  private void assertFinishesWithoutFaults() {
    cluster.faults.clear();
    cluster.waitSeconds(40);
    assertConverted();
  }

  private void assertConverted() {
    assertEquals(Mode.MODE_EVENTUAL, cluster.keyspace().getMode());
    assertEquals(Set.of(cluster.view.get().epoch()), Set.copyOf(cluster.epochs.values()));
    assertEquals(List.of(), cluster.driver.progress());
  }
}
