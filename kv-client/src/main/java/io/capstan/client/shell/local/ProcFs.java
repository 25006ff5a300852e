package io.capstan.client.shell.local;

import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** A reader of Linux's {@code /proc/PID} that tolerates concurrent changes to the process. */
final class ProcFs {
  private static final Poll EXEC_POLL = new Poll(Ticker.system(), Duration.ofMillis(1));
  private static final int EXEC_RETRIES = 5000;
  static final char DEAD = 'X';

  private ProcFs() {}

  /**
   * Returns the full command line, or an empty string if it is unavailable.
   *
   * <p>The command line is empty during {@code execve}, so this method waits for that call to
   * finish. Zombies and kernel threads also have an empty one, but no executable.
   */
  static String commandLine(ProcessHandle process) {
    try {
      for (int retries = EXEC_RETRIES; ; retries--) {
        byte[] words = read(path(process, "cmdline"));
        boolean inExec = words.length == 0 && Files.exists(path(process, "exe"));
        if (!inExec || retries == 0 || !EXEC_POLL.pause()) {
          return new String(words, StandardCharsets.UTF_8).replace('\0', ' ').strip();
        }
      }
    } catch (IOException notLinux) {
      // This is only a fallback, because it truncates long command lines on Linux.
      return process.info().commandLine().orElse("");
    }
  }

  /** Returns the link targets of the process's file descriptors, if this user may see them. */
  static List<Path> openFiles(ProcessHandle process) {
    return readEach(path(process, "fd"), Files::readSymbolicLink);
  }

  /** Returns the state letter of each thread, as defined in proc(5). */
  static List<Character> threadStates(ProcessHandle process) {
    return readEach(path(process, "task"), ProcFs::state);
  }

  static char state(Path thread) throws IOException {
    // The state follows the thread's name, which is in parentheses and may contain any byte.
    String line = new String(read(thread.resolve("stat")), StandardCharsets.ISO_8859_1);
    int index = line.lastIndexOf(')') + 2;
    return index < line.length() ? line.charAt(index) : DEAD;
  }

  private interface EntryReader<T> {
    T read(Path entry) throws IOException;
  }

  private static <T> List<T> readEach(Path directory, EntryReader<T> reader) {
    List<T> results = new ArrayList<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
      for (Path entry : entries) {
        try {
          results.add(reader.read(entry));
        } catch (IOException removed) {
          // The descriptor was closed, or the thread exited, after the directory was listed.
        }
      }
      return Collections.unmodifiableList(results);
    } catch (IOException | DirectoryIteratorException exitedOrInaccessible) {
      return List.of();
    }
  }

  /**
   * Reads a file in blocks. {@code Files.readAllBytes} reads the first byte separately, and returns
   * only that byte of a command line if {@code execve} starts before its second read.
   */
  private static byte[] read(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return in.readAllBytes();
    }
  }

  private static Path path(ProcessHandle process, String name) {
    return Path.of("/proc", Long.toString(process.pid()), name);
  }
}
