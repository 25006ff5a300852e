package io.capstan.server.strong.raft;

import static java.nio.file.StandardOpenOption.WRITE;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.strong.log.LogDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SegmentChannelTest {
  @Test
  void appendsPreallocationAndTruncationMatchTheFile(@TempDir Path directory) throws IOException {
    Path path = Files.write(directory.resolve("segment"), new byte[] {1, 0});
    try (FileChannel file = FileChannel.open(path, WRITE);
        FileChannel segment = new SegmentChannel(file.position(1), LogDisk.SYSTEM, () -> {})) {
      segment.write(ByteBuffer.allocate(6), segment.size());
      segment.write(ByteBuffer.wrap(new byte[] {2, 3}));
      segment.write(ByteBuffer.wrap(new byte[] {4}));
      assertEquals(8, segment.size());
      assertEquals(8, file.size());

      assertEquals(4, segment.truncate(segment.position()).size());
    }
    assertArrayEquals(new byte[] {1, 2, 3, 4}, Files.readAllBytes(path));
  }
}
