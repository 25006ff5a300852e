package bench;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts of voluntary context switches, by thread id. Linux reports them only for live threads, so
 * the difference of two sums would be wrong whenever a thread has exited.
 */
record WakeUps(Map<String, Long> byThread) {
  private static final String FIELD = "\nvoluntary_ctxt_switches:";

  static WakeUps now(List<Long> pids) throws IOException {
    Map<String, Long> counts = new HashMap<>();
    for (long pid : pids) {
      try (DirectoryStream<Path> threads =
          Files.newDirectoryStream(Path.of("/proc/" + pid + "/task"))) {
        threads.forEach(thread -> counts.put(thread.getFileName().toString(), count(thread)));
      } catch (NoSuchFileException e) {
        throw new IllegalStateException("server process " + pid + " has exited", e);
      }
    }
    return new WakeUps(counts);
  }

  private static long count(Path thread) {
    try {
      String status = Files.readString(thread.resolve("status"), StandardCharsets.ISO_8859_1);
      int start = status.indexOf(FIELD);
      return start < 0
          ? 0
          : Long.parseLong(
              status.substring(start + FIELD.length(), status.indexOf('\n', start + 1)).strip());
    } catch (IOException exited) {
      return 0;
    }
  }

  /** Returns the increase for each thread that is still alive. */
  WakeUps since(WakeUps earlier) {
    Map<String, Long> counts = new HashMap<>(byThread);
    counts.replaceAll((id, count) -> Math.max(0, count - earlier.byThread.getOrDefault(id, 0L)));
    return new WakeUps(counts);
  }

  long total() {
    return byThread.values().stream().mapToLong(Long::longValue).sum();
  }
}
