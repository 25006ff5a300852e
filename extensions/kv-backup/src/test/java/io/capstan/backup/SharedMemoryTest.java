package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SharedMemoryTest {
  @TempDir private Path directory;

  @Test
  void theFilesOfAKilledRestoreAreDeletedWhateverSpaceIsLeft() throws IOException {
    Path abandoned = Files.createDirectory(directory.resolve("capstan-backup-scratch-1"));
    Files.createFile(abandoned.resolve("in-use"));
    var unused = SharedMemory.ifAmple(directory);
    assertFalse(Files.exists(abandoned));
  }

  @Test
  void aMissingDirectoryIsNotUsed() {
    assertEquals(Optional.empty(), SharedMemory.ifAmple(directory.resolve("missing")));
  }
}
