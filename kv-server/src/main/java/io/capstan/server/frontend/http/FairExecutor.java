package io.capstan.server.frontend.http;

import io.capstan.runtime.Futures;
import io.capstan.runtime.Threads;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A thread pool that serves client addresses round-robin, so that one client's backlog delays
 * another client by at most one task per thread. Thread-safe.
 *
 * <p>A canceled task leaves the queue. Connections have one task at a time and cancel it when they
 * close, so the connection limit bounds the queue.
 */
public final class FairExecutor implements AutoCloseable {
  private final ExecutorService pool;
  // In round-robin order. No queue is empty.
  private final Map<String, Queue<Runnable>> queues = new LinkedHashMap<>();
  private int idleThreads;

  public FairExecutor(String name, int threads) {
    this.pool = Threads.fixed(name, threads);
    this.idleThreads = threads;
  }

  /** Queues work. The thread is free again once the work has returned its stage. */
  public synchronized <T> CompletableFuture<T> submit(
      String address, Supplier<CompletionStage<T>> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Runnable task = () -> run(work, result);
    queues.computeIfAbsent(address, key -> new ArrayDeque<>()).add(task);
    Futures.onCompletion(result, (value, failure) -> remove(address, task));
    if (idleThreads > 0) {
      idleThreads--;
      pool.execute(this::drain);
    }
    return result;
  }

  private static <T> void run(Supplier<CompletionStage<T>> work, CompletableFuture<T> result) {
    Futures.onCompletion(
        CompletableFuture.completedFuture(work).thenCompose(Supplier::get),
        (value, failure) -> {
          if (failure == null) {
            result.complete(value);
          } else {
            result.completeExceptionally(failure);
          }
        });
  }

  private void drain() {
    for (Runnable task = next(); task != null; task = next()) {
      task.run();
    }
  }

  private synchronized @Nullable Runnable next() {
    if (queues.isEmpty()) {
      idleThreads++;
      return null;
    }
    Map.Entry<String, Queue<Runnable>> first = queues.entrySet().iterator().next();
    String address = first.getKey();
    Queue<Runnable> queue = first.getValue();
    queues.remove(address);
    if (queue.size() > 1) {
      queues.put(address, queue);
    }
    return queue.remove();
  }

  private synchronized void remove(String address, Runnable task) {
    Queue<Runnable> queue = queues.get(address);
    if (queue != null && queue.remove(task) && queue.isEmpty()) {
      queues.remove(address);
    }
  }

  @Override
  public synchronized void close() {
    queues.clear();
    pool.shutdownNow();
  }
}
