package io.capstan.server.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CorruptRowExceptionTest {
  @ParameterizedTest
  @ValueSource(ints = {1, 64, 65})
  void aReportOfTheFailureHasNoKey(int keyBytes) {
    var failure = new CorruptRowException(new byte[keyBytes], "format 1", "7");
    assertEquals(
        "failed to apply: a stored value: expected format 1, found 7",
        CorruptRowException.withoutKey("failed to apply: " + failure.getMessage()));
  }
}
