package io.capstan.client.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class WokenCallersTest {
  private final WokenCallers callers = new WokenCallers();
  private final List<Runnable> timeouts = new ArrayList<>();
  private int resumed;

  private boolean defer() {
    return callers.defer(
        () -> resumed++,
        (delay, task) -> {
          timeouts.add(task);
          return () -> {};
        });
  }

  private Runnable wake() {
    return callers.expect(() -> {});
  }

  @Test
  void aLoneCallerNeverWaits() {
    assertFalse(defer());
    wake().run();
    assertFalse(defer());
    assertEquals(List.of(), timeouts);
  }

  @Test
  void writesWaitOnlyForTheCallersWokenBeforeThem() {
    Runnable first = wake();
    Runnable second = wake();
    assertTrue(defer());
    assertTrue(defer());
    var unused = wake();

    first.run();
    assertEquals(0, resumed);
    second.run();
    assertEquals(2, resumed);
  }

  @Test
  void aStalledCallerDelaysWritesOnce() {
    Runnable stalled = wake();
    assertTrue(defer());

    timeouts.get(0).run();
    assertEquals(1, resumed);
    assertFalse(defer());
    stalled.run();
    assertEquals(1, resumed);
  }
}
