package io.capstan.server.strong.raft;

import static io.capstan.server.strong.raft.RatisMember.LOG_WRITER;
import static io.capstan.server.strong.raft.RatisMember.QUEUE_LOCK;
import static io.capstan.server.strong.raft.RatisMember.QUEUE_NOT_EMPTY;
import static io.capstan.server.strong.raft.RatisMember.WRITER_EXECUTOR;
import static io.capstan.server.strong.raft.RatisMember.WRITER_QUEUE;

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
  private final ExecutorService writer;
  private final ReentrantLock queueLock;
  private final Condition queueNotEmpty;

  LogWriterExecutor(ExecutorService writer, DataBlockingQueue<?> queue) {
    this.writer = writer;
    this.queueLock = (ReentrantLock) QUEUE_LOCK.get(queue);
    this.queueNotEmpty = (Condition) QUEUE_NOT_EMPTY.get(queue);
  }

  /** Wraps the executor of an open log. */
  public static void install(RaftLog log) {
    if (RatisHook.WRITER_WAKE_UP.isOn()) {
      Object worker = LOG_WRITER.get(log);
      var writer = (ExecutorService) WRITER_EXECUTOR.get(worker);
      var queue = (DataBlockingQueue<?>) WRITER_QUEUE.get(worker);
      WRITER_EXECUTOR.set(worker, new LogWriterExecutor(writer, queue));
    }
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
