package io.capstan.jepsen.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServerJvmTest {
  private static final String SWITCH = "-XX:SharedArchiveFile=a.jsa";

  @TempDir private Path directory = Path.of("");

  @Test
  void serversWithACdsArchiveHaveNoDirectoryOnTheClassPath() throws IOException {
    Path classes = Files.createDirectory(directory.resolve("classes"));
    Path server = Files.createFile(directory.resolve("server.jar"));
    Path faults = Files.createFile(directory.resolve("faults.jar"));
    String all = classes + File.pathSeparator + server;
    ServerJvm plain = new ServerJvm(Path.of("java"), 25, all, 64);
    NodePlan plan = AbandonedServer.plan(directory);
    assertEquals(all, classPath(plain.command(plan)));
    assertTrue(plain.command(plan).toString().contains("-Dslf4j.provider=ch.qos.logback."));

    ServerJvm archived = plain.withArchiving(SWITCH).with(faults);
    assertTrue(archived.command(plan).contains(SWITCH));
    assertEquals(server + File.pathSeparator + faults, classPath(archived.command(plan)));

    List<String> another = archived.command("Another", List.of());
    assertFalse(another.contains(SWITCH));
    assertEquals(all + File.pathSeparator + faults, classPath(another));
  }

  private static String classPath(List<String> command) {
    return command.get(command.indexOf("-cp") + 1);
  }
}
