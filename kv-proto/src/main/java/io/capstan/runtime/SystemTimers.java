package io.capstan.runtime;

import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Timers in real time. Idle threads end, so that they do not outlive a closed client. */
final class SystemTimers {
  private static final long IDLE_SECONDS = 5;
  private static final int POOL_THREADS = 8;

  private static final Executor POOL =
      endingWhenIdle(
          new ThreadPoolExecutor(
              POOL_THREADS,
              POOL_THREADS,
              0,
              TimeUnit.SECONDS,
              new LinkedBlockingQueue<>(),
              Threads.daemon("capstan-timeout-callbacks")));

  static final Timers INSTANCE =
      Timers.on(endingWhenIdle(new ResilientScheduler(Threads.unblocked("capstan-timeouts"))));
  static final Timers POOLED = (delay, task) -> INSTANCE.schedule(delay, () -> POOL.execute(task));

  private SystemTimers() {}

  private static <E extends ThreadPoolExecutor> E endingWhenIdle(E executor) {
    executor.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
    executor.allowCoreThreadTimeOut(true);
    return executor;
  }
}
