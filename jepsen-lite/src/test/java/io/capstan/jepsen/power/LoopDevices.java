package io.capstan.jepsen.power;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.util.Optional;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Skips a test class with a warning if this machine cannot switch off the power of a disk. Fails
 * instead if the environment has {@code KV_REQUIRE_POWER=true}.
 */
final class LoopDevices implements BeforeAllCallback {
  @Override
  public void beforeAll(ExtensionContext context) {
    Optional<String> reason = DiskFormat.EXT4.missing().or(DiskFormat.XFS::missing);
    if (reason.isPresent()) {
      assertNotEquals("true", System.getenv("KV_REQUIRE_POWER"), reason.get());
      System.out.println("[WARNING] " + context.getDisplayName() + " SKIPPED: " + reason.get());
      assumeTrue(false, reason.get());
    }
  }
}
