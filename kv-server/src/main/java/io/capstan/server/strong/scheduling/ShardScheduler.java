package io.capstan.server.strong.scheduling;

import io.capstan.runtime.Flushes;
import io.capstan.runtime.Ticker;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;

/**
 * The schedulers that a node's shards share, so that threads and wake-ups grow with the load rather
 * than with the number of shards.
 *
 * @param alarms the timeouts of batchers and confirmation rounds
 * @param completions hands finished entries and rounds to the workers
 * @param submits runs log submissions, which can block
 * @param entries admits small log entries, one per two CPUs
 */
public record ShardScheduler(
    SharedTimeouts alarms, Completions completions, Executor submits, RoundPermits entries) {

  public static ShardScheduler create(
      Ticker ticker, ScheduledExecutorService timers, Executor workers) {
    SharedTimeouts alarms = new SharedTimeouts(ticker, timers);
    CpuSaturation saturated = new CpuSaturation(ticker, CpuSaturation::systemLoad, workers);
    int rounds = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
    return new ShardScheduler(
        alarms,
        new Completions(workers),
        SubmitExecutor.forNode(),
        new RoundPermits(rounds, saturated, alarms, ticker));
  }

  /** Creates schedulers that start no threads and ignore the machine's load, for simulations. */
  public static ShardScheduler confinedTo(
      Ticker ticker, ScheduledExecutorService timers, Executor workers) {
    SharedTimeouts alarms = new SharedTimeouts(ticker, timers);
    return new ShardScheduler(
        alarms,
        new Completions(workers),
        Flushes.hereOr(workers),
        new RoundPermits(1, () -> false, alarms, ticker));
  }
}
