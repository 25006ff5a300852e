package io.capstan.server.frontend.rest.rows;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.DeleteRangeResult;
import org.junit.jupiter.api.Test;

class DeletionProgressTest {
  private static final ByteString START = ByteString.copyFromUtf8("a");
  private static final DeletionProgress SEVEN =
      DeletionProgress.of(
          DeleteRangeResult.newBuilder()
              .setDeleted(7)
              .setNext(ByteString.copyFromUtf8("m"))
              .build());

  @Test
  void aPartialRefusalKeepsTheCountAndRepeatsTheRefusedRows() {
    DeletionProgress step =
        SEVEN.plus(failed(Failure.UNAVAILABLE)).plus(DeletionProgress.upTo(ByteString.EMPTY));

    step.check();
    assertEquals(7, step.deleted());
    assertEquals(START, step.next());
  }

  @Test
  void anUnknownOutcomeIsNeverHidden() {
    DeletionProgress refused = failed(Failure.UNAVAILABLE);
    DeletionProgress step = refused.plus(failed(Failure.OUTCOME_UNKNOWN)).plus(SEVEN).plus(refused);

    CapstanException thrown = assertThrows(CapstanException.class, step::check);
    assertEquals(Failure.OUTCOME_UNKNOWN, thrown.failure());
    assertTrue(thrown.error().getMessage().contains("at least 7 rows"));
  }

  private static DeletionProgress failed(Failure failure) {
    return DeletionProgress.failed(CapstanException.of(failure, "injected"), START);
  }
}
