package io.capstan.server.eventual.replica;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.quorum.Footprints;
import io.capstan.server.eventual.replica.MergedBatch.Task;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The limit on the heap of all partitions' tasks, until they are acknowledged. Thread-safe. */
final class WriterBudget {
  private final long bytesMax;
  private final AtomicLong bytes = new AtomicLong();

  WriterBudget(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Charges a task and returns null, or returns the error if the task does not fit. */
  @Nullable CapstanException acquire(Task task) {
    long more = task.bytes();
    long used;
    do {
      used = bytes.get();
      if (!Footprints.fits(more, used, bytesMax)) {
        return CapstanException.of(
            Failure.OVERLOADED,
            "%d bytes of rows are waiting for this node's disk; the limit is %d"
                .formatted(used, bytesMax));
      }
    } while (!bytes.compareAndSet(used, used + more));
    return null;
  }

  void release(List<Task> tasks) {
    long freed = 0;
    for (Task task : tasks) {
      freed += task.bytes();
    }
    bytes.addAndGet(-freed);
  }

  long bytesMax() {
    return bytesMax;
  }
}
