package io.capstan.client.shell.output;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.util.JsonWriter;
import io.capstan.v1.LongOperation;
import java.util.List;
import org.junit.jupiter.api.Test;

final class OperationTextTest {
  private final LongOperation.Builder operation =
      LongOperation.newBuilder()
          .setKind("rebuild")
          .setSubject("users")
          .setUnit("slices")
          .setDone(64);

  @Test
  void anUnknownTotalAndTimeAreOmitted() {
    assertEquals("n1: rebuild of users: 64 slices so far", line());
    assertFalse(json().contains("total") || json().contains("millis_left"));
  }

  @Test
  void theTimeLeftIsRounded() {
    operation.setTotal(256).setMillisLeft(90_400);
    assertEquals("n1: rebuild of users: 64 of 256 slices (25 %), about 90 s left", line());
    assertTrue(json().contains("\"millis_left\":90400"), json());
    operation.setMillisLeft(7_500_000);
    assertTrue(line().endsWith("about 2 h 5 min left"), line());
  }

  private String line() {
    return OperationText.lines("n1", List.of(operation.build())).get(0);
  }

  private String json() {
    return JsonWriter.text(json -> OperationText.write(json, operation.build()));
  }
}
