package io.capstan.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class ApplicationHistoryTest {
  @Test
  void verdictsAndExceptionsCrossTheClassLoaderBoundary() {
    ApplicationHistory history = ApplicationHistory.ofRegisters();
    assertEquals(Verdict.Kind.UNKNOWN, history.check().kind());
    assertThrows(IllegalArgumentException.class, () -> history.invoke("fly", "k"));

    history.invoke("write", "k", 1).ok();
    history.invoke("write", "k", 2).unknown();
    history.invoke("write", "k", 3).fail();
    assertEquals(Optional.of(2), history.invoke("read", "k").ok(Optional.of(2)));
    history.assertValid();

    history.invoke("read", "k").ok(3);
    assertEquals(Verdict.Kind.INVALID, history.check().kind());
    assertThrows(AssertionError.class, history::assertValid);
  }
}
