package bench;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/**
 * The measurement of cases against one store.
 *
 * @param pids the store's server processes
 * @param starter starts the operations of a loop
 */
record CaseRunner(
    String label, KvAdapter store, Dataset dataset, List<Long> pids, Executor starter) {
  /** The time for work caused by earlier requests to end before the idle case is measured. */
  private static final double IDLE_DELAY_SECONDS = 15;

  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(40);

  private static final double QUIET_CORES = 0.4;
  private static final double QUIET_CHECK_SECONDS = 0.2;
  private static final int QUIET_CHECKS_MAX = 600;

  interface Results {
    void add(Measurement measurement) throws IOException;
  }

  /** Runs a case without a pause, and reports each of its consecutive windows. */
  void measure(Workload workload, double warmUp, double seconds, int windows, Results results)
      throws IOException, InterruptedException {
    if (workload.isSearch()) {
      results.add(search(workload));
      return;
    }
    Loop loop = loop(workload);
    loop.start(starter);
    sleep(workload.isIdle() ? Math.max(warmUp, IDLE_DELAY_SECONDS) : warmUp);
    Usage before = Usage.now(pids);
    loop.nextInterval();
    for (int window = 1; window <= windows; window++) {
      sleep(seconds);
      Usage now = Usage.now(pids);
      boolean last = window == windows;
      // An open loop also counts the operations still in flight, or a final stall would be missed.
      Tally tally = last && workload.rate() > 0 ? loop.currentInterval() : loop.nextInterval();
      results.add(measurement(loop, tally, now.since(before), !last || loop.stop(DRAIN_TIMEOUT)));
      before = now;
    }
  }

  /**
   * Runs a case for one short interval, and waits for deferred work such as compactions. That work
   * counts toward this interval's CPU time and I/O, and does not slow the next store.
   */
  Measurement interval(Workload workload, double seconds) throws IOException, InterruptedException {
    if (workload.isSearch()) {
      return search(workload);
    }
    return interval(workload, seconds, false);
  }

  /** Runs an interval whose time also includes the deferred work, so deferring it gains nothing. */
  Measurement sustained(Workload workload, double seconds)
      throws IOException, InterruptedException {
    return interval(workload, seconds, true);
  }

  private Measurement interval(Workload workload, double seconds, boolean sustained)
      throws IOException, InterruptedException {
    Loop loop = loop(workload);
    Usage before = Usage.now(pids);
    long startNanos = System.nanoTime();
    loop.start(starter);
    sleep(seconds);
    boolean drained = loop.stop(DRAIN_TIMEOUT);
    long stopNanos = System.nanoTime();
    OptionalLong quietNanos = awaitQuiet();
    if (sustained && quietNanos.isEmpty()) {
      throw new IllegalStateException("the servers are still busy two minutes after an interval");
    }
    long endNanos = sustained ? quietNanos.orElseThrow() : stopNanos;
    Usage usage = Usage.now(pids).since(before).withElapsed((endNanos - startNanos) / 1e9);
    return measurement(loop, loop.currentInterval(), usage, drained);
  }

  private Measurement search(Workload workload) throws IOException, InterruptedException {
    return RateSearch.run(
        workload,
        probe -> {
          Measurement result = interval(probe, RateSearch.PROBE_SECONDS);
          System.out.println("    probe: " + result.describe());
          return result;
        });
  }

  /** Runs a case, and returns only how many operations succeeded. A search is a closed loop. */
  long warmUp(Workload workload, double seconds) throws InterruptedException {
    Loop loop = loop(workload.isSearch() ? workload.at(0) : workload);
    loop.start(starter);
    sleep(seconds);
    var unused = loop.stop(DRAIN_TIMEOUT);
    return loop.currentInterval().all().getTotalCount();
  }

  /**
   * Waits up to two minutes until the servers and this client use little CPU, and no server has a
   * busy thread or a child process. A compaction that waits for the disk uses little CPU, and
   * Valkey rewrites its log in a child.
   *
   * @return the {@link System#nanoTime} since which all was quiet, or empty after the two minutes
   */
  OptionalLong awaitQuiet() throws IOException, InterruptedException {
    List<Long> all =
        Stream.concat(pids.stream(), Stream.of(ProcessHandle.current().pid())).toList();
    for (int check = 0; check < QUIET_CHECKS_MAX; check++) {
      long startNanos = System.nanoTime();
      double before = Usage.cpuSeconds(all);
      sleep(QUIET_CHECK_SECONDS);
      if (Usage.cpuSeconds(all) - before < QUIET_CORES * QUIET_CHECK_SECONDS
          && !hasForked()
          && ThreadStatus.ofProcesses(pids).stream().noneMatch(ThreadStatus::isBusy)) {
        return OptionalLong.of(startNanos);
      }
    }
    return OptionalLong.empty();
  }

  private boolean hasForked() {
    return pids.stream()
        .flatMap(pid -> ProcessHandle.of(pid).stream())
        .anyMatch(server -> server.children().findAny().isPresent());
  }

  private Loop loop(Workload workload) {
    if (store.blocks() && workload.rate() != 0) {
      throw new IllegalStateException("a blocking adapter cannot keep a rate");
    }
    return workload.rate() == 0
        ? new ClosedLoop(store, dataset, workload)
        : new OpenLoop(store, dataset, workload);
  }

  Measurement measurement(Loop loop, Tally tally, Usage usage, boolean drained) {
    if (!loop.hasServed() && !loop.workload.isIdle()) {
      throw new IllegalStateException(
          "no operation succeeded: " + tally.failures().last().orElse("no answer in time"));
    }
    return new Measurement(label, loop.workload, dataset.size(), tally, usage, drained);
  }

  static void sleep(double seconds) throws InterruptedException {
    Thread.sleep(Math.round(seconds * 1000));
  }
}
