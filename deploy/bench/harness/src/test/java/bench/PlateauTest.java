package bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Test;

class PlateauTest {
  /** Adds the rates until they have leveled off. */
  private static Plateau after(double... rates) {
    Plateau plateau = new Plateau();
    for (int i = 0; i < rates.length && !plateau.isReached(); i++) {
      plateau.add(rates[i]);
    }
    return plateau;
  }

  @Test
  void aNewClusterIsWarmThreeWindowsAfterItsLastGain() {
    Plateau plateau =
        after(1016, 1720, 2725, 4358, 5291, 5681, 6234, 7034, 6568, 6821, 7100, 6900, 7000);

    assertTrue(plateau.isReached());
    assertEquals(40, plateau.risingSeconds());
    assertEquals(55, plateau.seconds());
  }

  @Test
  void aConstantRateNeedsFourWindows() {
    assertFalse(after(100, 100, 100).isReached());
    assertTrue(after(100, 100, 100, 100).isReached());
  }

  @Test
  void smallGainsAddUp() {
    double[] rates = DoubleStream.iterate(100, rate -> rate * 1.02).limit(40).toArray();

    assertFalse(after(rates).isReached());
  }

  @Test
  void aDipDoesNotEndTheWarmUp() {
    assertEquals(30, after(100, 200, 150, 190, 300, 400).risingSeconds());
  }

  @Test
  void aStoreThatServesNothingIsNeverWarm() {
    assertFalse(after(0, 0, 0, 0, 0).isReached());
    assertFalse(after(100, 0, 0, 0, 0).isReached());
  }
}
