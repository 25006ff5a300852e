package io.capstan.server.storage.files;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DowngradeGuardTest {
  private final FileOps files = FileOps.system();
  @TempDir private Path root;
  private NodeDirectory directory;

  @BeforeEach
  void open() throws IOException {
    Identity identity = Identity.create("demo", "n1", new SplittableRandom(1));
    directory = NodeDirectory.open(files, root, "demo", "n1", () -> identity, 1);
  }

  @AfterEach
  void close() throws IOException {
    directory.close();
  }

  @Test
  void aNewNodeCannotDowngrade() throws IOException {
    assertFalse(DowngradeGuard.of(files, directory).isOpen());
    createRowStore();
    assertFalse(DowngradeGuard.of(files, directory).isOpen());
  }

  @Test
  void aDirectoryOfALaterReleaseCannotDowngrade() throws IOException {
    createRowStore();
    simulateLaterRelease();
    assertFalse(DowngradeGuard.of(files, directory).isOpen());
  }

  @Test
  void aRelease1DirectoryWithoutRowsIsRecognizedByItsRaftLogs() throws IOException {
    Files.createDirectory(directory.raft().resolve("group"));
    assertTrue(DowngradeGuard.of(files, directory).isOpen());
  }

  @Test
  void aRelease1NodeCanDowngradeUntilTheGuardIsClosed() throws IOException {
    createRowStore();
    assertTrue(DowngradeGuard.of(files, directory).isOpen());
    simulateLaterRelease();
    DowngradeGuard again = DowngradeGuard.of(files, directory);
    assertEquals(
        Optional.of(Failure.VERSION_UNSUPPORTED),
        again.refusal(Feature.USERS).map(CapstanException::failure));

    again.close();
    assertEquals(Optional.empty(), again.refusal(Feature.USERS));
    assertFalse(DowngradeGuard.of(files, directory).isOpen());
  }

  @Test
  void aNodeWithAReplacedIdentityCannotDowngrade() throws IOException {
    createRowStore();
    directory.replaceIdentity(Identity.create("demo", "n1", new SplittableRandom(2)));
    assertFalse(DowngradeGuard.of(files, directory).isOpen());
  }

  private void createRowStore() throws IOException {
    Files.createFile(directory.eventual().resolve("CURRENT"));
  }

  /** Creates the file that later releases write when they open the row store. */
  private void simulateLaterRelease() throws IOException {
    Files.createFile(root.resolve("eventual.synced"));
  }
}
