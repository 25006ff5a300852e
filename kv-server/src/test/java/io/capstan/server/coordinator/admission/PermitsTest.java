package io.capstan.server.coordinator.admission;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PermitsTest {
  @Test
  void aWaiterThatLeavesFreesItsPlaceAndTakesNoPermit() {
    Permits permits = new Permits(1, 1);
    assertTrue(permits.acquire().getNow(false));
    CompletableFuture<Boolean> leaving = permits.acquire();
    assertFalse(permits.acquire().getNow(true));

    leaving.complete(false);
    CompletableFuture<Boolean> staying = permits.acquire();
    assertFalse(staying.isDone());
    permits.release();
    assertTrue(staying.getNow(false));
  }
}
