package io.capstan.server.coordinator.transaction;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/**
 * A node for each test class, whose faults end with each test. The classes must run one at a time.
 */
abstract class FaultyNodeFixture {
  static FaultyNode node;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = new FaultyNode(directory);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @AfterEach
  void heal() {
    node.dropped = command -> false;
    node.calls = own -> own;
    node.beforeConfirmation = CompletableFuture::allOf;
    node.readPoints = own -> own;
  }
}
