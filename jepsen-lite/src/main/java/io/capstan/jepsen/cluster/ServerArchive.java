package io.capstan.jepsen.cluster;

import io.capstan.client.shell.local.ArchiveTraining;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The class-data archive (an AOT cache on Java 25) for servers that tests start. Before Java 25 it
 * is a dynamic archive, which is much quicker to write than the static archive of the {@code kv}
 * launcher.
 *
 * <p>Archives require jars, so none is used if the server's classes are in a directory. Failure to
 * write an archive only slows down startup.
 */
final class ServerArchive {
  private static final System.Logger LOG = System.getLogger(ServerArchive.class.getName());
  private static final String MAIN_CLASS = "io/capstan/server/Main.class";
  private static final int AOT_CACHE_SINCE = 25;

  /** Archives that this process failed to create; it does not try them again. */
  private static final Set<Path> FAILED = new HashSet<>();

  private ServerArchive() {}

  /**
   * Returns the JVM with an archive, which is created if it is missing or older than a jar.
   *
   * @param directory where archives are stored, or null to use no archive
   */
  static synchronized ServerJvm addTo(ServerJvm jvm, @Nullable String directory) {
    if (directory == null || !isServerInJar()) {
      return jvm;
    }
    String name = "server-%s-%x.jsa".formatted(Runtime.version(), jvm.jars().hashCode());
    Path archive = Path.of(directory).toAbsolutePath().resolve(name);
    if (FAILED.contains(archive)) {
      return jvm;
    }
    try {
      createIfStale(archive, jvm);
    } catch (IOException e) {
      LOG.log(System.Logger.Level.WARNING, "Servers start more slowly without " + archive, e);
      FAILED.add(archive);
      return jvm;
    }
    return jvm.withArchiving((isAot(jvm) ? "-XX:AOTCache=" : "-XX:SharedArchiveFile=") + archive);
  }

  /** Holds a file lock, so that test JVMs that start together share one training run. */
  private static void createIfStale(Path archive, ServerJvm jvm) throws IOException {
    Path lock = Files.createDirectories(archive.resolveSibling("")).resolve("training.lock");
    try (FileChannel file =
            FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock held = file.lock()) {
      if (!isNewerThanJars(archive, jvm)) {
        create(archive, jvm);
      }
    }
  }

  private static boolean isAot(ServerJvm jvm) {
    return jvm.feature() >= AOT_CACHE_SINCE;
  }

  private static boolean isServerInJar() {
    return Optional.ofNullable(ServerArchive.class.getClassLoader().getResource(MAIN_CLASS))
        .filter(place -> place.getProtocol().equals("jar"))
        .isPresent();
  }

  private static boolean isNewerThanJars(Path archive, ServerJvm jvm) throws IOException {
    if (!Files.exists(archive)) {
      return false;
    }
    FileTime made = Files.getLastModifiedTime(archive);
    for (String jar : jvm.jars()) {
      if (Files.getLastModifiedTime(Path.of(jar)).compareTo(made) > 0) {
        return false;
      }
    }
    return true;
  }

  private static void create(Path archive, ServerJvm jvm) throws IOException {
    Path directory = Files.createTempDirectory(archive.resolveSibling(""), "training-");
    try {
      String output = isAot(jvm) ? "-XX:AOTCacheOutput=new" : "-XX:ArchiveClassesAtExit=new";
      Path log = archive.resolveSibling("training.log");
      ProcessBuilder training =
          new ProcessBuilder(
                  jvm.withArchiving(output)
                      .archivedCommand(ArchiveTraining.class.getName(), List.of(), List.of()))
              .directory(directory.toFile())
              .redirectInput(new File("/dev/null"))
              .redirectErrorStream(true)
              .redirectOutput(log.toFile());
      training.environment().keySet().removeIf(name -> name.matches("(CAPSTAN|KV)_.*"));
      Path made = directory.resolve("new");
      // Java 25 assembles its cache in a child process, and exits with 0 even if that fails.
      if (Watchdog.start(training).onExit().join().exitValue() != 0 || Files.size(made) == 0) {
        throw new IOException("the training run failed; see " + log);
      }
      Files.move(made, archive, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Directories.remove(directory);
    }
  }
}
