package io.capstan.server.strong.scheduling;

import io.capstan.runtime.Flushes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A queue that hands the finished log entries and confirmation rounds of all shards to the workers.
 * Those that finish together continue in one task, so that their responses and their next messages
 * share frames. Thread-safe; never blocks.
 */
public final class Completions {
  private static final Logger LOG = LoggerFactory.getLogger(Completions.class);

  /** The request count at which a task leaves further completions to a parallel task. */
  static final int REQUESTS_PER_TASK = 128;

  private final Executor workers;
  private final Runnable schedule = this::scheduleTask;

  // Guarded by this.
  private final Queue<Completion> waiting = new ArrayDeque<>();
  private boolean scheduled;

  private record Completion(int requests, Runnable action) {}

  Completions(Executor workers) {
    this.workers = workers;
  }

  /** Queues an action that completes the given number of requests. */
  public void add(int requests, Runnable action) {
    synchronized (this) {
      waiting.add(new Completion(requests, action));
    }
    Flushes.soon(schedule);
  }

  private void scheduleTask() {
    synchronized (this) {
      if (scheduled || waiting.isEmpty()) {
        return;
      }
      scheduled = true;
    }
    workers.execute(this::runTask);
  }

  private void runTask() {
    List<Runnable> actions = take();
    scheduleTask();
    for (Runnable action : actions) {
      try {
        action.run();
      } catch (RuntimeException e) {
        LOG.error("Failed to complete the requests of a shard", e);
      }
    }
  }

  private synchronized List<Runnable> take() {
    scheduled = false;
    List<Runnable> actions = new ArrayList<>();
    for (int requests = 0; requests < REQUESTS_PER_TASK && !waiting.isEmpty(); ) {
      Completion next = waiting.remove();
      actions.add(next.action());
      requests += next.requests();
    }
    return actions;
  }
}
