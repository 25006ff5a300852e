package bench;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.HdrHistogram.Histogram;

/**
 * The load generator for a program that alternates its own cases. A case is written like {@code
 * 95:100:uniform:256}. Every method throws IllegalStateException if an operation has failed or
 * found nothing, because such a run measures the wrong thing.
 */
public final class Load {
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(40);
  private static final Executor NEW_THREAD = task -> new Thread(task).start();

  private final CaseRunner runner;

  public Load(KvAdapter store, int keys, List<Long> serverPids) {
    this.runner = new CaseRunner("", store, new Dataset(keys, false), serverPids, Runnable::run);
  }

  /** Stores a value under every key, and waits until the servers are idle again. */
  public void fill(int valueBytes) throws IOException, InterruptedException {
    if (runner.dataset().load(runner.store(), valueBytes) > 0) {
      throw new IllegalStateException("some keys could not be loaded");
    }
    runner.awaitQuiet();
  }

  /** Returns the operations per second of a closed loop. */
  public double rate(String workload, double seconds) throws IOException, InterruptedException {
    Loop loop = new ClosedLoop(runner.store(), runner.dataset(), Workload.parse(workload));
    long startNanos = System.nanoTime();
    loop.start(Runnable::run);
    Thread.sleep(Math.round(seconds * 1000));
    double rate = finish(loop).getTotalCount() * 1e9 / (System.nanoTime() - startNanos);
    runner.awaitQuiet();
    return rate;
  }

  /**
   * Returns the 99th percentile, in milliseconds, of a case with a rate that runs until an event.
   */
  public double p99Until(String workload, CompletableFuture<?> end) throws InterruptedException {
    Loop loop = new OpenLoop(runner.store(), runner.dataset(), Workload.parse(workload));
    loop.start(NEW_THREAD);
    var unused = end.exceptionally(failure -> null).join();
    return finish(loop).getValueAtPercentile(99) / 1e6;
  }

  private static Histogram finish(Loop loop) throws InterruptedException {
    boolean drained = loop.stop(DRAIN_TIMEOUT);
    Tally tally = loop.currentInterval();
    if (!drained || tally.failures().count() > 0 || tally.misses().get() > 0) {
      throw new IllegalStateException(
          "an operation failed: " + tally.failures().last().orElse("it found no rows in time"));
    }
    return tally.all();
  }
}
