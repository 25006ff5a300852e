package io.capstan.jepsen.network.netns;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.util.Optional;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Skips a test class with a warning if network namespaces are unavailable. Fails instead if the
 * environment has {@code KV_REQUIRE_NETNS=true}.
 */
public final class Namespaces implements BeforeAllCallback {
  @Override
  public void beforeAll(ExtensionContext context) {
    Optional<String> reason = NetnsNetwork.unavailable();
    if (reason.isEmpty()) {
      return;
    }
    assertNotEquals("true", System.getenv("KV_REQUIRE_NETNS"), reason.get());
    System.out.println("[WARNING] " + context.getDisplayName() + " SKIPPED: " + reason.get());
    assumeTrue(false, reason.get());
  }
}
