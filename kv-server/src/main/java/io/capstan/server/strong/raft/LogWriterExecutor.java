package io.capstan.server.strong.raft;

import com.google.common.util.concurrent.ForwardingExecutorService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.DataBlockingQueue;

/**
 * The executor of a Raft log's writer, which wakes an idle writer at shutdown. Ratis 3.3.0 closes
 * the log, clears the writer's running flag, shuts this executor down and waits. An idle writer
 * checks the flag only once a second, which would delay every stop of a group or a node.
 *
 * <p>A busy writer is left alone, because an interrupt would close its file. Thread-safe.
 */
public final class LogWriterExecutor extends ForwardingExecutorService {
  private static final String FIELD = "workerThreadExecutor";

  private final ExecutorService writer;
  private final ReentrantLock queueLock;
  private final Condition queueNotEmpty;

  LogWriterExecutor(ExecutorService writer, DataBlockingQueue<?> queue) {
    this.writer = writer;
    this.queueLock = (ReentrantLock) RatisInternals.get(queue, "lock");
    this.queueNotEmpty = (Condition) RatisInternals.get(queue, "notEmpty");
  }

  /** Wraps the executor of an open log. */
  public static void install(RaftLog log) {
    Object worker = RatisInternals.get(log, "fileLogWorker");
    var writer = (ExecutorService) RatisInternals.get(worker, FIELD);
    var queue = (DataBlockingQueue<?>) RatisInternals.get(worker, "queue");
    RatisInternals.set(worker, FIELD, new LogWriterExecutor(writer, queue));
  }

  @Override
  protected ExecutorService delegate() {
    return writer;
  }

  @Override
  public void shutdown() {
    writer.shutdown();
    queueLock.lock(); // A waiting writer needs this lock to take a task.
    try {
      if (queueLock.hasWaiters(queueNotEmpty)) {
        writer.shutdownNow();
      }
    } finally {
      queueLock.unlock();
    }
  }
}
