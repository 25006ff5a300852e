package bench;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A thread's status file on Linux. Its text is empty if the thread has exited. */
record ThreadStatus(String id, String text) {
  static List<ThreadStatus> ofProcesses(List<Long> pids) throws IOException {
    List<ThreadStatus> all = new ArrayList<>();
    for (long pid : pids) {
      try (DirectoryStream<Path> threads =
          Files.newDirectoryStream(Path.of("/proc/" + pid + "/task"))) {
        threads.forEach(
            thread -> all.add(new ThreadStatus(thread.getFileName().toString(), read(thread))));
      } catch (NoSuchFileException e) {
        throw new IllegalStateException("server process " + pid + " has exited", e);
      }
    }
    return all;
  }

  private static String read(Path thread) {
    try {
      return Files.readString(thread.resolve("status"), StandardCharsets.ISO_8859_1);
    } catch (IOException exited) {
      return "";
    }
  }

  long voluntarySwitches() {
    String count = field("voluntary_ctxt_switches");
    return count.isEmpty() ? 0 : Long.parseLong(count);
  }

  /** Returns true if the thread is runnable or waits for a disk. */
  boolean isBusy() {
    String state = field("State");
    return state.startsWith("R") || state.startsWith("D");
  }

  private String field(String name) {
    String label = "\n" + name + ":";
    int start = text.indexOf(label);
    return start < 0
        ? ""
        : text.substring(start + label.length(), text.indexOf('\n', start + 1)).strip();
  }
}
