package io.capstan.server.strong.raft.host;

import io.capstan.runtime.Threads;
import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;

/** Runs a blocking step for several Raft groups in parallel, to overlap their disk I/O. */
final class Parallel {
  private static final int THREADS_MAX = 8;

  interface Step<T> {
    void run(T group) throws IOException;
  }

  private Parallel() {}

  /**
   * Runs the step for every group, and returns only when all have ended, even if interrupted.
   *
   * @return the exceptions of the steps that failed, in the order of the groups
   */
  static <T> Map<T, Exception> run(Collection<T> groups, Step<T> step) {
    return run(groups, step, Threads.fixed("capstan-open", THREADS_MAX));
  }

  /**
   * Like {@link #run}, but with a thread for each group. A step that closes a group mostly waits,
   * because an idle log writer takes up to a second to notice.
   */
  static <T> Map<T, Exception> runAtOnce(Collection<T> groups, Step<T> step) {
    return run(groups, step, Threads.fixed("capstan-close", Math.max(1, groups.size())));
  }

  private static <T> Map<T, Exception> run(
      Collection<T> groups, Step<T> step, ExecutorService threads) {
    Map<T, Exception> failures = new LinkedHashMap<>();
    try {
      Map<T, CompletableFuture<Optional<Exception>>> running = new LinkedHashMap<>();
      for (T group : groups) {
        running.put(group, CompletableFuture.supplyAsync(() -> attempt(step, group), threads));
      }
      CompletableFuture.allOf(running.values().toArray(CompletableFuture<?>[]::new)).join();
      running.forEach((group, outcome) -> outcome.join().ifPresent(e -> failures.put(group, e)));
    } finally {
      threads.shutdown();
    }
    return failures;
  }

  private static <T> Optional<Exception> attempt(Step<T> step, T group) {
    try {
      step.run(group);
      return Optional.empty();
    } catch (IOException | RuntimeException e) {
      return Optional.of(e);
    }
  }
}
