package io.capstan.jepsen.power;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.util.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Tag("storage")
@ExtendWith(LoopDevices.class)
class LoopDiskIT {
  @ParameterizedTest
  @EnumSource(DiskFormat.class)
  void aPowerFailureTakesOnlyUnsyncedDataAndATearReturnsAPart(
      DiskFormat format, @TempDir Path directory) throws IOException {
    try (LoopDisk disk = LoopDisk.create(format, directory.resolve("a disk"))) {
      Path file = disk.root().resolve("000004.log");
      DurableFiles.replace(file, "synced".getBytes(UTF_8));
      Files.writeString(file, "x".repeat(100_000), APPEND);
      CachedLog log = CachedLog.allIn(disk.root()).get(0);

      disk.powerOff();
      assertEquals("synced", Files.readString(file).replace("\0", ""));

      assertTrue(log.tear(new SplittableRandom(1)).isPresent());
      disk.powerOff();
      String torn = Files.readString(file).replace("\0", "");
      assertTrue(torn.startsWith("syncedx") && torn.length() < 100_006, "length " + torn.length());
    }
    assertFalse(isInUse(directory));
  }

  /** The outer disk stands for the machine's own file system, which a wrong shutdown would hit. */
  @Test
  void theFileSystemUnderAnUnmountedDiskIsLeftAlone(@TempDir Path directory) throws IOException {
    try (LoopDisk outer = LoopDisk.create(DiskFormat.EXT4, directory.resolve("outer"));
        LoopDisk inner = LoopDisk.create(DiskFormat.EXT4, outer.root().resolve("inner"))) {
      new Script("umount \"$1\"").run(inner.root());

      IOException refusal = assertThrows(IOException.class, inner::powerOff);

      assertTrue(String.valueOf(refusal.getMessage()).contains("left alone"), refusal::toString);
      DurableFiles.replace(outer.root().resolve("still-works"), new byte[1]);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"TERM", "KILL"})
  void aSignalLeavesNoMountOrLoopDevice(String signal, @TempDir Path directory) throws IOException {
    List<String> command =
        ServerJvm.of(System.getProperty("java.class.path"))
            .command(Owner.class.getName(), List.of(directory.resolve("disk").toString()));
    Process owner = new ProcessBuilder(command).start();
    try {
      assertEquals("mounted", owner.inputReader().readLine());
      assertTrue(isInUse(directory));

      new Script("kill -" + signal + " " + owner.pid()).run();

      Await.system()
          .until(() -> "the disk is released", Duration.ofMinutes(1), () -> !isInUse(directory));
    } finally {
      owner.destroyForcibly();
    }
  }

  @Test
  void aRunWithoutRootIsRefusedAtOnce(@TempDir Path directory) throws IOException {
    List<String> powerless =
        List.of("setpriv", "--bounding-set", "-sys_admin", "--inh-caps", "-sys_admin");

    assertRefused(
        powerless,
        "needs root",
        "jepsen",
        "run",
        "--nemesis",
        "power-ext4",
        "--out",
        directory.toString());
    assertRefused(powerless, "needs root", "lab", "power", "--short");
    assertEquals(0, directory.toFile().list().length);
  }

  @Test
  void aRunWithoutLoopDevicesIsRefusedAtOnce(@TempDir Path directory) throws IOException {
    // The empty /dev exists only in the command's own mount namespace.
    List<String> deviceless =
        List.of("unshare", "--mount", "sh", "-c", "mount -t tmpfs none /dev && exec \"$@\"", "sh");

    String out = directory.toString();
    assertRefused(
        deviceless, "needs loop devices", "jepsen", "run", "--nemesis", "power-xfs", "--out", out);
    assertRefused(deviceless, "needs loop devices", "lab", "power", "--short");
    assertEquals(0, directory.toFile().list().length);
  }

  @Test
  void aRunWithoutMkfsIsRefusedAtOnce(@TempDir Path directory) throws IOException {
    assertRefused(
        List.of("env", "PATH=" + directory),
        "install xfsprogs",
        "jepsen",
        "run",
        "--nemesis",
        "power-xfs-all",
        "--out",
        directory.toString());
    assertEquals(0, directory.toFile().list().length);
  }

  private static void assertRefused(List<String> launcher, String reason, String... words)
      throws IOException {
    List<String> command = new ArrayList<>(launcher);
    command.addAll(
        ServerJvm.of(System.getProperty("java.class.path"))
            .command("io.capstan.client.shell.Kv", List.of(words)));
    Process kv = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(kv.getInputStream().readAllBytes(), UTF_8);
    assertEquals(2, kv.onExit().join().exitValue(), output);
    assertTrue(output.contains(reason), output);
  }

  private static boolean isInUse(Path directory) {
    try {
      Process list = new ProcessBuilder("sh", "-c", "losetup --list; cat /proc/mounts").start();
      return new String(list.getInputStream().readAllBytes(), UTF_8).contains(directory.toString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A process that mounts a disk, and keeps it until its input ends. */
  static final class Owner {
    private Owner() {}

    public static void main(String[] arguments) throws IOException {
      try (LoopDisk unused = LoopDisk.create(DiskFormat.EXT4, Path.of(arguments[0]))) {
        System.out.println("mounted");
        var unusedInput = System.in.readAllBytes();
      }
    }
  }
}
