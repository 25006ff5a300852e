package io.capstan.backup.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScratchDirectoryTest {
  @TempDir private Path parent;

  @Test
  void onlyAbandonedDirectoriesAreDeleted() throws IOException {
    Path abandoned = Files.createDirectory(parent.resolve("capstan-backup-scratch-1"));
    Files.createFile(abandoned.resolve("in-use"));
    Path unrelated = Files.createDirectory(parent.resolve("capstan-backup-scratch-notes"));

    try (var first = new ScratchDirectory(parent);
        var second = new ScratchDirectory(parent)) {
      assertTrue(Files.exists(first.path()) && Files.exists(second.path()));
    }

    try (Stream<Path> left = Files.list(parent)) {
      assertEquals(List.of(unrelated), left.toList());
    }
  }
}
