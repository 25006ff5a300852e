package io.capstan.client.shell.output;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UserPathsTest {
  @Test
  void aVariableLosesItsCommentUnlessThatPathExists(@TempDir Path work) throws IOException {
    Path literal = work.resolve("kv # large disk");
    assertEquals(work.resolve("kv"), UserPaths.parseVariable(literal.toString(), Map.of()));
    assertEquals(Path.of("disk #2"), UserPaths.parseVariable("disk #2", Map.of()));
    Files.createDirectory(literal);
    assertEquals(literal, UserPaths.parseVariable(literal.toString(), Map.of()));
  }
}
