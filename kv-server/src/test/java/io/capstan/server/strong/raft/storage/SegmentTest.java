package io.capstan.server.strong.raft.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SegmentTest {
  @TempDir Path log;

  @Test
  void listingALogLeavesASegmentThatRatisHasJustCreated() throws IOException {
    Files.write(log.resolve("log_0-9"), new byte[1]);
    Path created = Files.createFile(log.resolve("log_inprogress_10"));

    assertEquals(List.of("log_0-9"), Segment.in(log).stream().map(Segment::name).toList());
    assertTrue(Files.exists(created));
  }
}
