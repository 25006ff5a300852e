package io.capstan.server.testing;

import io.capstan.runtime.Threads;
import io.capstan.server.scheduling.LoopTasks;
import io.grpc.netty.shaded.io.netty.channel.DefaultEventLoop;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** An event loop without sockets, whose thread must not block. */
public final class TestLoop implements AutoCloseable {
  private final DefaultEventLoop loop = new DefaultEventLoop(Threads.unblocked("test-loop"));

  /**
   * Runs an action in an iteration of {@link LoopTasks}, and waits for the end of that iteration.
   */
  public <T> T inIteration(Supplier<T> action) {
    return CompletableFuture.supplyAsync(
            action, task -> loop.execute(() -> LoopTasks.offer(0, task)))
        .thenApplyAsync(result -> result, loop)
        .join();
  }

  @Override
  public void close() {
    var unused = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
  }
}
