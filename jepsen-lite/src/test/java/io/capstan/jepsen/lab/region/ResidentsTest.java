package io.capstan.jepsen.lab.region;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ResidentsTest {
  @ParameterizedTest
  @CsvSource({"true, UNAVAILABLE", "false, INTERNAL"})
  void aFailedReadDoesNotHideALaterStaleOne(boolean fresh, Failure expected) {
    List<CompletableFuture<Boolean>> reads =
        List.of(
            CompletableFuture.failedFuture(CapstanException.of(Failure.UNAVAILABLE, "stalled")),
            CompletableFuture.completedFuture(fresh));
    var thrown = assertThrows(RuntimeException.class, () -> Residents.requireAllFresh(reads));
    assertEquals(expected, CapstanException.from(thrown).failure());
  }
}
