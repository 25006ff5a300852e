package bench;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts of voluntary context switches, by thread id. Linux reports them only for live threads, so
 * the difference of two sums would be wrong whenever a thread has exited.
 */
record WakeUps(Map<String, Long> byThread) {

  static WakeUps now(List<Long> pids) throws IOException {
    Map<String, Long> counts = new HashMap<>();
    ThreadStatus.ofProcesses(pids)
        .forEach(thread -> counts.put(thread.id(), thread.voluntarySwitches()));
    return new WakeUps(counts);
  }

  /** Returns the increase for each thread that is still alive. */
  WakeUps since(WakeUps earlier) {
    Map<String, Long> counts = new HashMap<>(byThread);
    counts.replaceAll((id, count) -> Math.max(0, count - earlier.byThread.getOrDefault(id, 0L)));
    return new WakeUps(counts);
  }

  WakeUps plus(WakeUps more) {
    Map<String, Long> counts = new HashMap<>(byThread);
    more.byThread.forEach((id, count) -> counts.merge(id, count, Long::sum));
    return new WakeUps(counts);
  }

  long total() {
    return byThread.values().stream().mapToLong(Long::longValue).sum();
  }
}
