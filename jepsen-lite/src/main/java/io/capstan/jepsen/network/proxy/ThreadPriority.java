package io.capstan.jepsen.network.proxy;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ThreadFactory;

/**
 * The scheduling priority of the proxies' thread. A real network does not wait for a CPU, but on a
 * saturated machine this thread waits behind every thread of the nodes and clients. Handshakes then
 * time out, and the reconnects and retries that follow keep the machine saturated.
 */
final class ThreadPriority {
  /** The nice value that gives a thread about nine times the usual share. */
  private static final int NICE = -10;

  private ThreadPriority() {}

  /**
   * Returns a factory whose threads raise their priority when they start. That needs Linux, {@code
   * renice}, and a privilege such as root's. Without these, the threads keep the usual priority.
   */
  static ThreadFactory raised(ThreadFactory threads) {
    return task ->
        threads.newThread(() -> {
          raise();
          task.run();
        });
  }

  /** Runs renice(1), because the JVM ignores {@link Thread#setPriority} on Linux by default. */
  private static void raise() {
    try {
      String thread =
          String.valueOf(Files.readSymbolicLink(Path.of("/proc/thread-self")).getFileName());
      new ProcessBuilder("renice", "-n", Integer.toString(NICE), "-p", thread)
          .redirectErrorStream(true)
          .redirectOutput(Redirect.DISCARD)
          .start()
          .waitFor();
    } catch (IOException unsupported) {
      // The proxies work at any priority, and a run reports their lag.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
