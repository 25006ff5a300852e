package io.capstan.backup.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.CommandFailed;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.StringJoiner;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DirectoryLockTest {
  @TempDir private Path root;

  @ParameterizedTest
  @CsvSource({"READ, READ ADD", "ADD, READ", "DELETE, ''"})
  void aCommandInThisProcessGetsOnlyCompatibleLocks(LockMode held, String available)
      throws IOException {
    try (var holder = new DirectoryStorage(root)) {
      holder.lock(held);
      assertEquals(available, Contender.available(root));
    }
    assertEquals("READ ADD DELETE", Contender.available(root));
  }

  @Test
  void aRefusedExchangeLeavesNoLock() throws IOException {
    try (var backup = new DirectoryStorage(root)) {
      try (var restore = new DirectoryStorage(root)) {
        backup.lock(LockMode.ADD);
        restore.lock(LockMode.READ);
        assertTrue(
            backup.isInUse(assertThrows(CommandFailed.class, () -> backup.lock(LockMode.DELETE))));
      }
      assertEquals("READ ADD DELETE", Contender.available(root));
    }
  }

  @ParameterizedTest
  @Tag("slow")
  @CsvSource({"READ, READ ADD", "ADD, READ", "DELETE, ''"})
  void anotherProcessGetsOnlyCompatibleLocksAfterOtherCommandsHaveEnded(
      LockMode held, String available) throws IOException {
    try (var holder = new DirectoryStorage(root)) {
      holder.lock(held);
      var unused = Contender.available(root);

      Process process =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-cp",
                  System.getProperty("java.class.path"),
                  Contender.class.getName(),
                  root.toString())
              .redirectErrorStream(true)
              .start();

      assertEquals(available + "; release 4 is refused", process.inputReader().readLine());
      process.onExit().join();
    }
  }

  /** A command that tries each lock. */
  static final class Contender {
    private Contender() {}

    public static void main(String[] arguments) throws IOException {
      Path root = Path.of(arguments[0]);
      String available = available(root);
      try (var file = FileChannel.open(root.resolve("lock"), StandardOpenOption.WRITE)) {
        System.out.println(available + (file.tryLock() == null ? "; release 4 is refused" : ""));
      }
    }

    static String available(Path root) throws IOException {
      var available = new StringJoiner(" ");
      for (LockMode mode : LockMode.values()) {
        try (var storage = new DirectoryStorage(root)) {
          storage.lock(mode);
          available.add(mode.name());
        } catch (CommandFailed refused) {
          // The mode is left out.
        }
      }
      return available.toString();
    }
  }
}
