package io.capstan.server.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.error.CapstanException;
import io.capstan.limits.Limits;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/**
 * Refusal messages that the deduplication table stores. They are replicated state, so replicas of
 * different releases would diverge if the texts changed.
 */
class StoredRefusalsTest {
  @Test
  void theLimitsOfTransactionsKeepTheTextsOfRelease2() {
    assertEquals(
        "batch answer bytes: more than FRAME_BYTES_MAX = 4194304; get fewer keys at once",
        messageOf(() -> Limits.checkBatchAnswer(Long.MAX_VALUE)));
    assertEquals(
        "answer bytes: more than 8323072; get fewer keys at once",
        messageOf(() -> Limits.checkAnswer(Long.MAX_VALUE)));
    assertEquals(
        "rows in ranges: 10001, limit TRANSACTION_ROWS_MAX = 10000",
        messageOf(() -> Limits.checkTransactionRows(10_001)));
  }

  private static String messageOf(Executable check) {
    return assertThrows(CapstanException.class, check).error().getMessage();
  }
}
