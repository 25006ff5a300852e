package io.capstan.server.strong.raft;

import com.google.common.util.concurrent.ForwardingExecutorService;
import java.util.concurrent.ExecutorService;
import java.util.function.BooleanSupplier;

/**
 * The executor on which a follower advances its commit index and replies to an append. That needs
 * only the log's lock, so the thread that has synced the entries or received the heartbeat does it
 * if the lock is free. Ratis's pool runs all other tasks, some of which block. Thread-safe.
 */
final class ReplyExecutor extends ForwardingExecutorService {
  private final ExecutorService pool;
  private final LogLock lock;
  private final BooleanSupplier onLogWriter;

  ReplyExecutor(ExecutorService pool, LogLock lock, BooleanSupplier onLogWriter) {
    this.pool = pool;
    this.lock = lock;
    this.onLogWriter = onLogWriter;
  }

  @Override
  protected ExecutorService delegate() {
    return pool;
  }

  @Override
  public void execute(Runnable task) {
    boolean isReply = onLogWriter.getAsBoolean() || lock.isHeldByCurrentThread();
    if (!isReply || !RatisHook.INLINE_REPLY.isOn() || !lock.tryRun(() -> run(task))) {
      pool.execute(task);
    }
  }

  private static boolean run(Runnable task) {
    task.run();
    return true;
  }
}
