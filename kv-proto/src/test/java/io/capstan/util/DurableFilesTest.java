package io.capstan.util;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The behavior without a power failure. jepsen-lite's {@code CommandFilesIT} cuts the power. */
class DurableFilesTest {
  @Test
  void aReplacementLeavesOnlyTheNewContent(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("file");
    Files.write(directory.resolve("file.tmp"), new byte[100]);

    DurableFiles.replace(file, new byte[] {1, 2, 3});
    DurableFiles.replace(file, new byte[] {4});

    assertArrayEquals(new byte[] {4}, Files.readAllBytes(file));
    assertArrayEquals(new String[] {"file"}, directory.toFile().list());
  }

  @Test
  void aFailedReplacementLeavesNoTemporaryFile(@TempDir Path directory) throws IOException {
    Files.createDirectories(directory.resolve("taken").resolve("entry"));

    assertThrows(
        IOException.class, () -> DurableFiles.replace(directory.resolve("taken"), new byte[1]));

    assertArrayEquals(new String[] {"taken"}, directory.toFile().list());
  }

  @Test
  void directoriesAreCreatedBelowASymbolicLink(@TempDir Path directory) throws IOException {
    Path real = Files.createDirectory(directory.resolve("real"));
    Path link = Files.createSymbolicLink(directory.resolve("link"), real);

    DurableFiles.createDirectories(link);
    DurableFiles.createDirectories(link.resolve("a").resolve("b"));

    assertTrue(Files.isDirectory(real.resolve("a").resolve("b")));
    assertEquals(real, Files.readSymbolicLink(link));
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void onlyAnUnsupportedSyncOfADirectoryIsIgnored(@TempDir Path directory) {
    assertDoesNotThrow(() -> DurableFiles.syncDirectory(Path.of("/proc/self")));
    assertThrows(IOException.class, () -> DurableFiles.syncDirectory(directory.resolve("gone")));
  }
}
