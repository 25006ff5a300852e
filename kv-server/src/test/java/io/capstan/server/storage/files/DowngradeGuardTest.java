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
  void aNewNodeHasNowhereToGoBackTo() throws IOException {
    assertFalse(DowngradeGuard.of(files, directory).isOpen());
    hasRows();
    assertFalse(DowngradeGuard.of(files, directory).isOpen());
  }

  @Test
  void aDirectoryOfALaterReleaseHasNowhereToGoBackTo() throws IOException {
    hasRows();
    laterReleaseRuns();
    assertFalse(DowngradeGuard.of(files, directory).isOpen());
  }

  @Test
  void whoseRowsWereMovedAwayIsKnownByTheLogs() throws IOException {
    Files.createDirectory(directory.raft().resolve("group"));
    assertTrue(DowngradeGuard.of(files, directory).isOpen());
  }

  @Test
  void aNodeOfTheFirstReleaseCanGoBackUntilSomebodyClosesTheWay() throws IOException {
    hasRows();
    assertTrue(DowngradeGuard.of(files, directory).isOpen());
    laterReleaseRuns();
    DowngradeGuard again = DowngradeGuard.of(files, directory);
    assertEquals(
        Optional.of(Failure.VERSION_UNSUPPORTED),
        again.refusal(Feature.USERS).map(CapstanException::failure));

    again.close();
    assertEquals(Optional.empty(), again.refusal(Feature.USERS));
    assertFalse(DowngradeGuard.of(files, directory).isOpen());
  }

  @Test
  void aNodeThatWentOnAloneCannotGoBack() throws IOException {
    hasRows();
    directory.replaceIdentity(Identity.create("demo", "n1", new SplittableRandom(2)));
    assertFalse(DowngradeGuard.of(files, directory).isOpen());
  }

  private void hasRows() throws IOException {
    Files.createFile(directory.eventual().resolve("CURRENT"));
  }

  /** It makes this file as it opens its rows. */
  private void laterReleaseRuns() throws IOException {
    Files.createFile(root.resolve("eventual.synced"));
  }
}
