package io.capstan;

import io.capstan.server.testing.Await;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** A handler that records what clients log, and on which threads. */
final class CapturedLog extends Handler implements AutoCloseable {
  private final Logger logger = Logger.getLogger("io.capstan");
  private final Map<String, Thread> messages = new ConcurrentHashMap<>();

  CapturedLog() {
    logger.addHandler(this);
  }

  /** Waits for a message that contains {@code text}, and returns the thread that logged it. */
  Thread await(String text) {
    Await.until(text + " is logged", () -> find(text).isPresent());
    return find(text).orElseThrow();
  }

  Optional<Thread> find(String text) {
    return messages.entrySet().stream()
        .filter(m -> m.getKey().contains(text))
        .map(Map.Entry::getValue)
        .findAny();
  }

  @Override
  public void publish(LogRecord record) {
    messages.put(record.getMessage(), Thread.currentThread());
  }

  @Override
  public void flush() {}

  @Override
  public void close() {
    logger.removeHandler(this);
  }
}
