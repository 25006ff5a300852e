package io.capstan.jepsen.network.docker;

import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.util.Optional;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Skips a test class with a warning if Capstan's image cannot be run. Fails instead if the
 * environment has {@code KV_REQUIRE_DOCKER=true}.
 */
public final class Containers implements ExecutionCondition {
  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    if (context.getTestMethod().isPresent()) {
      return ConditionEvaluationResult.enabled("decided for its class");
    }
    Optional<String> reason = DockerNetwork.unavailable();
    if (reason.isEmpty()) {
      return ConditionEvaluationResult.enabled("there are containers");
    }
    assertNotEquals("true", System.getenv("KV_REQUIRE_DOCKER"), reason.get());
    System.out.println(
        "[WARNING] container tests SKIPPED: " + context.getDisplayName() + ": " + reason.get());
    return ConditionEvaluationResult.disabled(reason.get());
  }
}
