package io.capstan.client.shell;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.routing.ClusterViews;
import io.capstan.client.routing.Locality;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.OptionSpec;

class ErrorReportTest {
  private final CapturedTerminal terminal = CapturedTerminal.piped();

  @ParameterizedTest
  @EnumSource
  void everyFailureEndsWithItsExitCodeAMessageAndAHint(Failure failure) {
    assertEquals(failure.exitCode(), fail(CapstanException.of(failure, "the reason")));
    String[] lines = terminal.err().split("\n", -1);
    assertTrue(lines[0].startsWith("kv: "), lines[0]);
    assertTrue(lines[0].contains("the reason"), lines[0]);
    assertFalse(lines[1].isBlank());
    assertEquals("", terminal.out());
  }

  @ParameterizedTest
  @EnumSource
  void everyExitCodeOfAFailureIsOneThatTheHelpExplains(Failure failure) {
    assertTrue(Arrays.stream(Exit.values()).anyMatch(exit -> exit.code() == failure.exitCode()));
  }

  @Test
  void aFailedHandshakeSuggestsTheTlsOptions() {
    fail(CapstanException.of(Failure.UNAVAILABLE, "the TLS handshake failed: unknown CA"));
    assertTrue(terminal.err().contains("check --tls-ca"), terminal.err());
  }

  @Test
  void theHintForAnUnknownOutcomeAssumesNoRow() {
    fail(CapstanException.of(Failure.OUTCOME_UNKNOWN, "no answer"));
    assertFalse(terminal.err().contains("row"), terminal.err());
  }

  @Test
  void anUnavailableClusterSuggestsItsStatus() {
    fail(CapstanException.of(Failure.UNAVAILABLE, "no leader"));
    assertTrue(terminal.err().contains("majority is up: kv status"), terminal.err());
  }

  @Test
  void aClusterThatRefusesEveryConnectionSuggestsStartingIt() {
    fail(errorOfTwoSeeds("Connection refused", "Connection refused"));
    assertTrue(terminal.err().contains("kv up"), terminal.err());
  }

  @ParameterizedTest
  @ValueSource(strings = {"timed out", "Method not found", "Network closed for unknown reason"})
  void oneRefusedConnectionDoesNotSuggestStartingACluster(String otherError) {
    fail(errorOfTwoSeeds(otherError, "Connection refused"));
    fail(errorOfTwoSeeds("Connection refused", otherError));
    assertFalse(terminal.err().contains("kv up"), terminal.err());
  }

  @Test
  void aTimeoutWhileConnectingSuggestsALongerOneFirst() {
    fail(CapstanException.of(Failure.UNAVAILABLE, "no node returned the cluster view within 5 ms"));
    assertTrue(terminal.err().contains("took too long: raise --timeout"), terminal.err());
  }

  private static RuntimeException errorOfTwoSeeds(String first, String second) {
    var views =
        new ClusterViews(
            List.of("a.test:7400", "b.test:7400"),
            new Locality(""),
            address ->
                CompletableFuture.failedFuture(
                    CapstanException.of(
                        Failure.UNAVAILABLE, address.startsWith("a") ? first : second)),
            view -> {});
    return assertThrows(CompletionException.class, views.refresh()::join);
  }

  @Test
  void onlyTheFirstLineOfAMessageIsShown() {
    fail(CapstanException.of(Failure.UNAVAILABLE, "refused\n\tat some.where(Some.java:1)"));
    assertEquals(2, terminal.err().lines().count());
  }

  @Test
  void aCompletionExceptionIsUnwrapped() {
    var thrown = CapstanException.of(Failure.DISK_FULL, "no room");
    assertEquals(Failure.DISK_FULL.exitCode(), fail(new CompletionException(thrown)));
  }

  @Test
  void aJsonErrorHasItsCodeMessageAndRetryFlags() {
    fail(CapstanException.of(Failure.OUTCOME_UNKNOWN, "no answer"), "--json");
    assertEquals(
        "{\"error\":{\"code\":\"OUTCOME_UNKNOWN\",\"number\":40,"
            + "\"message\":\"OUTCOME_UNKNOWN: no answer\",\"definite\":false,\"retryable\":true}}\n",
        terminal.out());
    assertEquals("", terminal.err());
  }

  @Test
  void aCommandThatFailedSaysWhatToDo() {
    assertEquals(5, fail(CommandFailed.unavailable("no cluster", "start one")));
    assertEquals("kv: no cluster\n    start one\n", terminal.err());
  }

  @Test
  void aProblemWithAFileIsNotABug() {
    assertEquals(2, fail(new UncheckedIOException(new AccessDeniedException("out"))));
    assertTrue(terminal.err().startsWith("kv: out: permission denied\n"), terminal.err());
    assertEquals(4, fail(new UncheckedIOException(new IOException("No space left on device"))));
    assertEquals(4, terminal.err().lines().count(), terminal.err());
  }

  @Test
  void aBugIsShownWithItsStackTrace() {
    assertEquals(Failure.INTERNAL.exitCode(), fail(new IllegalStateException("broken")));
    assertTrue(terminal.err().contains("\tat "), terminal.err());
  }

  private int fail(RuntimeException thrown, String... words) {
    var command = new CommandLine(new Failing(thrown));
    command.getCommandSpec().addOption(OptionSpec.builder("--json").type(boolean.class).build());
    return command
        .setExecutionExceptionHandler(new ErrorReport(terminal.terminal()))
        .execute(words);
  }

  @Command
  private static final class Failing implements Callable<Integer> {
    private final RuntimeException thrown;

    Failing(RuntimeException thrown) {
      this.thrown = thrown;
    }

    @Override
    public Integer call() {
      throw thrown;
    }
  }
}
