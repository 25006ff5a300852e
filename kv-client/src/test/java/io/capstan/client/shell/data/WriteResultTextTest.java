package io.capstan.client.shell.data;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.WriteResult;
import org.junit.jupiter.api.Test;

final class WriteResultTextTest {
  @Test
  void aCommitThatConflictedIsNotReportedAsApplied() {
    assertTrue(WriteResultText.isApplied(new WriteResult.Commit(true)));
    assertFalse(WriteResultText.isApplied(new WriteResult.Commit(false)));
    assertTrue(WriteResultText.describe(new WriteResult.Commit(false)).startsWith("not applied"));
  }
}
