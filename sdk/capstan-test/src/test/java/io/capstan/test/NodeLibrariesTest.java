package io.capstan.test;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeLibrariesTest {
  @TempDir private Path directory;

  @Test
  void concurrentCallersSeeOnlyCompleteFiles() throws Exception {
    String content = "x".repeat(1 << 20);
    Path archive = archive(content);
    Callable<String> read = () -> Files.readString(unpack(archive));
    ExecutorService pool = Executors.newCachedThreadPool();
    try {
      for (Future<String> seen : pool.invokeAll(Collections.nCopies(8, read))) {
        assertEquals(content.length(), seen.get().length());
      }
    } finally {
      pool.shutdownNow();
    }
  }

  @Test
  void versionsOfAJarCoexist() throws IOException {
    Path first = unpack(archive("one"));

    assertEquals("two", Files.readString(unpack(archive("two"))));
    assertEquals("one", Files.readString(first));
  }

  @Test
  void aTruncatedJarIsReplaced() throws IOException {
    Path archive = archive("whole");
    Files.writeString(unpack(archive), "wh");

    assertEquals("whole", Files.readString(unpack(archive)));
  }

  private Path unpack(Path archive) throws IOException {
    return NodeLibraries.unpack(archive, directory.resolve("lib")).get(0);
  }

  private Path archive(String content) throws IOException {
    Path archive = Files.createTempFile(directory, "outer", ".jar");
    try (var zip = new ZipOutputStream(Files.newOutputStream(archive))) {
      zip.putNextEntry(new ZipEntry(NodeLibraries.NESTED + "server.jar"));
      zip.write(content.getBytes(StandardCharsets.UTF_8));
    }
    return archive;
  }
}
