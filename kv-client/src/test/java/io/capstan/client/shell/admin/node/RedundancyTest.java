package io.capstan.client.shell.admin.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class RedundancyTest {
  @Test
  void aReductionNeedsConfirmationAndWarnsAboutFaultTolerance() {
    Redundancy five = new Redundancy(5, 5, 5);
    assertTrue(five.losesReplicasAt(3));
    assertEquals(
        List.of("the number of node failures tolerated drops from 2 to 1"), five.warnings(3));
    assertEquals(List.of(), five.warnings(7));
  }

  @Test
  void aSingleNodeToleratesNoFailureWhateverItsFactor() {
    Redundancy single = new Redundancy(3, 1, 1);
    assertEquals(0, single.failuresTolerated());
    assertFalse(single.losesReplicasAt(1));
  }

  @Test
  void waitingForAConfirmedReductionNeedsNoConfirmation() {
    assertFalse(new Redundancy(3, 3, 5).losesReplicasAt(3));
  }
}
