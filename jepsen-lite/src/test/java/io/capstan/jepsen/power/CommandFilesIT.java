package io.capstan.jepsen.power;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.analyze.Shell;
import io.capstan.jepsen.cluster.LoopbackNetwork;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Switches off the power as soon as a command has ended. XFS, unlike ext4, makes up for no missing
 * sync.
 */
@Tag("slow")
@Tag("storage")
@ExtendWith(LoopDevices.class)
class CommandFilesIT {
  private final Shell kv = new Shell();

  @Test
  void aLocalClusterStartsAgain(@TempDir Path directory) throws IOException {
    try (LoopDisk disk = LoopDisk.create(DiskFormat.XFS, directory.resolve("disk"))) {
      Path home = disk.root().resolve("home").resolve("cluster");
      try {
        succeeds(
            "up",
            "--dir",
            home,
            "--nodes",
            1,
            "--secure",
            "--base-port",
            27_400,
            "--timeout",
            "3m");
        succeeds("put", "k", "kept", "--dir", home, "--session", "none", "--timeout", "1m");
        long pid = Long.parseLong(Files.readString(home.resolve("n1").resolve("pid")).strip());
        ProcessHandle node = ProcessHandle.of(pid).orElseThrow();
        node.destroyForcibly();
        var unused = node.onExit().join();

        disk.powerOff();

        succeeds("up", "--dir", home, "--timeout", "3m");
        succeeds("get", "k", "--dir", home, "--session", "none", "--timeout", "1m");
        assertEquals("kept", kv.out().strip());
      } finally {
        int unused = kv.run("down", "--dir", home);
      }
    }
  }

  @Test
  void theFilesOfEachCommandSurvive(@TempDir Path directory) throws IOException {
    Path input = Files.writeString(directory.resolve("in.jsonl"), "{\"id\":\"a\"}\nnot json\n");
    try (LoopDisk disk = LoopDisk.create(DiskFormat.XFS, directory.resolve("disk"));
        var cluster =
            new ProcessCluster(
                directory,
                "files",
                1,
                ServerJvm.ofThisProcess(),
                Map.of(),
                new LoopbackNetwork())) {
      cluster.start();
      String server = "--server=" + cluster.addresses().get(0);
      Path root = disk.root();
      List<String> lost = new ArrayList<>();

      lost.addAll(lostAfter(disk, 0, "cert", "dev", root.resolve("a/certs")));
      lost.addAll(
          lostAfter(
              disk,
              0,
              "put",
              "k",
              "v",
              server,
              "--timeout=1m",
              "--session",
              root.resolve("b/session")));
      lost.addAll(lostAfter(disk, 0, "export", root.resolve("rows.jsonl"), server, "--timeout=1m"));
      lost.addAll(
          lostAfter(
              disk,
              3,
              "load",
              input,
              "--key=id",
              "--max-rejects=5",
              "--rejects",
              root.resolve("rejects"),
              server,
              "--timeout=1m"));
      lost.addAll(
          lostAfter(
              disk, 0, "backup", "create", root.resolve("c/backups"), server, "--timeout=1m"));

      assertEquals(List.of(), lost);
      succeeds("backup", "verify", root.resolve("c/backups"));
    }
  }

  /**
   * Runs a command, switches off the power, and returns the files that are no longer as it left
   * them.
   */
  private List<String> lostAfter(LoopDisk disk, int exitCode, Object... command)
      throws IOException {
    Map<Path, String> before = contents(disk);
    assertEquals(exitCode, kv.run(command), kv::err);
    Map<Path, String> written = contents(disk);
    assertFalse(written.equals(before), command[0] + " wrote nothing");
    disk.powerOff();
    Map<Path, String> after = contents(disk);
    return written.entrySet().stream()
        .filter(file -> !file.getValue().equals(after.get(file.getKey())))
        .map(file -> disk.root().relativize(file.getKey()).toString())
        .toList();
  }

  /** Omits the empty files, which are only locks. */
  private static Map<Path, String> contents(LoopDisk disk) throws IOException {
    Map<Path, String> contents = new TreeMap<>();
    try (Stream<Path> files = Files.walk(disk.root())) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        contents.put(file, Files.readString(file, ISO_8859_1));
      }
    }
    contents.values().removeIf(String::isEmpty);
    return contents;
  }

  private void succeeds(Object... command) {
    assertTrue(kv.run(command) == 0, kv::err);
  }
}
