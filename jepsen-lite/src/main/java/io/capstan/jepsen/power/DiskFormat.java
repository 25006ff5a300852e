package io.capstan.jepsen.power;

import io.capstan.jepsen.cluster.Linux;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;

/** A type of file system that can be shut down without flushing. */
public enum DiskFormat {
  EXT4("e2fsprogs", "-F -b 4096 -E lazy_itable_init=1,lazy_journal_init=1", "noinit_itable"),
  // Another mount namespace may still hold the file system from before a failure, with its UUID.
  XFS("xfsprogs", "-f", "nouuid");

  private static final int CAP_SYS_ADMIN = 21;
  private static final Path LOOP_CONTROL = Path.of("/dev/loop-control");

  private final String debianPackage;
  private final String mkfsOptions;
  private final String mountOptions;

  DiskFormat(String debianPackage, String mkfsOptions, String mountOptions) {
    this.debianPackage = debianPackage;
    this.mkfsOptions = mkfsOptions;
    this.mountOptions = mountOptions;
  }

  /** Returns the name that {@code mount} uses. */
  public String word() {
    return name().toLowerCase(Locale.ROOT);
  }

  String mkfs() {
    return "mkfs.%s -q %s".formatted(word(), mkfsOptions);
  }

  String mount() {
    return "mount -t %s -o %s".formatted(word(), mountOptions);
  }

  /**
   * Returns why this machine cannot switch off the power of such a disk and what to do, if it
   * cannot.
   */
  public Optional<String> missing() {
    return Linux.missing("a power failure", "kill the nodes instead")
        .or(() ->
            unless(mayMount(), "root, to mount file systems; use sudo or a privileged container"))
        .or(() ->
            unless(
                Files.isWritable(LOOP_CONTROL),
                "loop devices, but "
                    + LOOP_CONTROL
                    + " is missing or not writable; run modprobe loop as root, or use a privileged container"))
        .or(() -> program("mkfs." + word(), debianPackage))
        .or(() -> program("losetup", "mount"))
        .or(() -> program("cc", "gcc and libc6-dev"));
  }

  private static Optional<String> program(String name, String packages) {
    return unless(
        Script.isInstalled(name),
        "the program %s on the PATH; on Debian, install %s".formatted(name, packages));
  }

  private static Optional<String> unless(boolean present, String need) {
    return present ? Optional.empty() : Optional.of("a power failure needs " + need);
  }

  private static boolean mayMount() {
    try {
      return Files.readAllLines(Path.of("/proc/self/status")).stream()
          .filter(line -> line.startsWith("CapEff:"))
          .map(line -> Long.parseUnsignedLong(line.substring(line.indexOf(':') + 1).strip(), 16))
          .anyMatch(capabilities -> (capabilities & (1L << CAP_SYS_ADMIN)) != 0);
    } catch (IOException e) {
      return false;
    }
  }
}
