package io.capstan.server.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.capstan.error.Failure;
import io.capstan.server.core.Attempts.Decision;
import io.capstan.server.core.Attempts.Policy;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

final class AttemptsTest {
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          ROUTING,               WRITE,            NOT_LEADER UNAVAILABLE,                RETRY
          ROUTING,               WRITE,            NOT_LEADER DISK_FULL,                  REFUSED
          ROUTING,               WRITE,            OVERLOADED,                            REFUSED
          ROUTING,               WRITE,            OUTCOME_UNKNOWN,                       UNKNOWN
          ROUTING,               READ,             OUTCOME_UNKNOWN,                       RETRY
          ROUTING,               READ,             OUTCOME_UNKNOWN KEYSPACE_GONE,         REFUSED
          ROUTING,               REPEATABLE_WRITE, OUTCOME_UNKNOWN NOT_LEADER,            RETRY
          ROUTING,               REPEATABLE_WRITE, OUTCOME_UNKNOWN NOT_LEADER OVERLOADED, UNKNOWN
          ROUTING,               REPEATABLE_WRITE, OUTCOME_UNKNOWN SESSION_EXPIRED,       UNKNOWN
          ROUTING,               REPEATABLE_WRITE, OUTCOME_UNKNOWN NOT_A_NUMBER,          REFUSED
          ROUTING,               REPEATABLE_WRITE, DEADLINE_EXCEEDED,                     UNKNOWN
          HEDGED_ROUTING,        REPEATABLE_WRITE, OVERLOADED,                            RETRY
          HEDGED_ROUTING,        READ,             NOT_LEADER,                            RETRY
          SHARD_COMMAND,         REPEATABLE_WRITE, DEADLINE_EXCEEDED,                     RETRY
          SHARD_COMMAND,         REPEATABLE_WRITE, OVERLOADED,                            RETRY
          SHARD_COMMAND,         REPEATABLE_WRITE, WRONG_CLUSTER,                         REFUSED
          BACKOFF,               WRITE,            OVERLOADED,                            RETRY
          BACKOFF,               WRITE,            SESSION_EXPIRED,                       RETRY
          BACKOFF,               WRITE,            OUTCOME_UNKNOWN,                       UNKNOWN
          BACKOFF,               WRITE,            VERSION_UNSUPPORTED,                   REFUSED
          BACKOFF,               REPEATABLE_WRITE, UNAVAILABLE,                           REFUSED
          BACKOFF,               REPEATABLE_WRITE, OUTCOME_UNKNOWN UNAVAILABLE,           RETRY
          BACKOFF_AFTER_UPGRADE, WRITE,            VERSION_UNSUPPORTED,                   RETRY
          BACKOFF_AFTER_UPGRADE, READ,             OVERLOADED,                            RETRY
          """)
  void theDecisionDependsOnThePolicyAndOnAllFailures(
      Policy policy, Attempts start, String names, Decision expected) {
    List<Failure> failures = Stream.of(names.split(" ")).map(Failure::valueOf).toList();
    Attempts attempts = start;
    for (Failure failure : failures) {
      attempts = attempts.after(failure);
    }
    assertEquals(expected, attempts.decide(policy, failures.get(failures.size() - 1)));
  }

  @ParameterizedTest
  @EnumSource
  void aWriteThatCouldBeAppliedTwiceIsNeitherRetriedNorRefused(Policy policy) {
    for (Failure first : indefinite()) {
      assertEquals(Decision.UNKNOWN, Attempts.WRITE.decide(policy, first));
      for (Failure second : Failure.values()) {
        assertEquals(Decision.UNKNOWN, Attempts.WRITE.after(first).decide(policy, second));
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void onlyARecordedErrorResolvesAnUnknownOutcome(Policy policy) {
    for (Failure first : indefinite()) {
      Attempts inDoubt = Attempts.REPEATABLE_WRITE.after(first);
      for (Failure second : Failure.values()) {
        assertEquals(
            second.recorded(), inDoubt.decide(policy, second) == Decision.REFUSED, second::name);
        assertNotEquals(second.recorded(), inDoubt.after(second).mayHaveHappened(), second::name);
      }
    }
  }

  private static List<Failure> indefinite() {
    return Stream.of(Failure.values()).filter(failure -> !failure.definite()).toList();
  }
}
