package io.capstan.server.storage.rocksdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class RocksLibraryTest {
  @Test
  void theLibraryIsUnpackedOnceAndAgainOnlyIfItIsCorrupt(@TempDir Path node) throws IOException {
    Path file = RocksLibrary.unpack(node.resolve("native"));
    byte[] intact = Files.readAllBytes(file);
    FileTime marked = FileTime.fromMillis(0);
    Files.setLastModifiedTime(file, marked);
    assertEquals(marked, Files.getLastModifiedTime(RocksLibrary.unpack(node.resolve("native"))));

    byte[] corrupt = intact.clone();
    corrupt[corrupt.length / 2] ^= 1;
    Files.write(file, corrupt);
    assertArrayEquals(intact, Files.readAllBytes(RocksLibrary.unpack(node.resolve("native"))));
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc")
  void theLibraryFileIsDeletedOnceLoaded() throws IOException {
    RocksLibrary.load();
    String maps = Files.readString(Path.of("/proc/self/maps"));
    assertTrue(maps.contains("librocksdbjni"), "the library is loaded");
    List<Path> mapped;
    try (Stream<String> lines = maps.lines()) {
      mapped =
          lines
              .filter(line -> line.contains("librocksdbjni"))
              .map(line -> line.substring(line.indexOf('/')))
              .map(Path::of)
              .filter(Files::exists)
              .toList();
    }
    assertEquals(List.of(), mapped, "files of the library that is in use");
  }
}
