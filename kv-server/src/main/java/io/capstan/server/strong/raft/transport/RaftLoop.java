package io.capstan.server.strong.raft.transport;

import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads that a node's Raft groups share. One event loop owns all outbound connections and log
 * appenders, so these need no locks, and a reply or a timer wakes no other thread. On larger
 * machines, a second instance owns the inbound connections. Work that can block goes to a pool that
 * grows on demand. Thread-safe.
 *
 * <p>Tasks that are submitted after {@link #close} are discarded.
 */
public final class RaftLoop implements Executor, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RaftLoop.class);
  private static final long IDLE_THREAD_SECONDS = 30;
  private static final long CLOSE_SECONDS_MAX = 5;

  private final EventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(
          1, Threads.unblocked("capstan-raft-loop"), NioIoHandler.newFactory());
  private final ExecutorService blocking =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          IDLE_THREAD_SECONDS,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          Threads.daemon("capstan-raft"),
          new ThreadPoolExecutor.DiscardPolicy());

  // Ratis's election timers use the system's clock too, even if a test replaces the node's.
  private final Ticker ticker = Ticker.system();
  private final long startNanos = ticker.nanos();

  /** Returns the time since this loop was created. */
  public long nanos() {
    return ticker.nanos() - startNanos;
  }

  @Override
  public void execute(Runnable task) {
    var unused = offer(task);
  }

  /** Queues a task, or returns false if the loop is closed. */
  boolean offer(Runnable task) {
    try {
      loop.execute(task);
      return true;
    } catch (RejectedExecutionException closed) {
      return false;
    }
  }

  /** Runs a task after a delay, and logs its exception. Must be called on the loop. */
  public Future<?> schedule(Runnable task, long delayNanos) {
    return loop.schedule(task, delayNanos, TimeUnit.NANOSECONDS)
        .addListener(done -> {
          if (!done.isSuccess() && !done.isCancelled()) {
            LOG.error("A scheduled Raft task failed", done.cause());
          }
        });
  }

  /** Returns the executor for tasks that can block. */
  public Executor blocking() {
    return blocking;
  }

  EventLoopGroup netty() {
    return loop;
  }

  /** Runs the queued tasks, closes all sockets, and waits for the loop to end. */
  @Override
  public void close() {
    blocking.shutdown(); // an interrupt would close the file that a task is reading
    var unused =
        loop.shutdownGracefully(0, CLOSE_SECONDS_MAX, TimeUnit.SECONDS)
            .awaitUninterruptibly(CLOSE_SECONDS_MAX, TimeUnit.SECONDS);
  }
}
