package io.capstan.jepsen.lab.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.Keyspace;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.runtime.Threads;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Clients that each overwrite their own row with increasing numbers, to detect lost acknowledged
 * writes.
 *
 * <p>Thread safety: not thread-safe.
 */
public final class RowWriters {
  private static final String PADDING = " ".repeat(1_000);

  private final List<Writer> writers = new ArrayList<>();
  private final List<Thread> threads = new ArrayList<>();

  /** The writer of one row. */
  private static final class Writer implements Runnable {
    private final Keyspace rows;
    private final byte[] key;
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong begun = new AtomicLong();
    private volatile boolean stopped;

    Writer(Keyspace rows, int number) {
      this.rows = rows;
      this.key = ("client-" + number).getBytes(UTF_8);
    }

    @Override
    public void run() {
      while (!stopped) {
        long number = begun.incrementAndGet();
        try {
          var unused = rows.put(key, (number + PADDING).getBytes(UTF_8));
          acknowledged.set(number);
        } catch (CapstanException lost) {
          // The write may or may not have taken effect.
        }
      }
    }

    /** Returns a description of the anomaly in the row, or an empty string if there is none. */
    String fault() {
      long held =
          rows.get(key)
              .value()
              .map(value -> Long.parseLong(new String(value.bytes(), UTF_8).strip()))
              .orElse(0L);
      return held < acknowledged.get() || held > begun.get()
          ? "%s has %d, acknowledged %d of %d"
              .formatted(new String(key, UTF_8), held, acknowledged.get(), begun.get())
          : "";
    }
  }

  /** Starts the clients for a keyspace. Call once per keyspace. */
  public void start(Keyspace rows, int clients) {
    for (int i = 0; i < clients; i++) {
      Writer writer = new Writer(rows, i);
      writers.add(writer);
      threads.add(Threads.start("lab-writer-" + i, writer));
    }
  }

  /** Stops all clients and waits for them to exit. */
  public void stop() throws InterruptedException {
    writers.forEach(writer -> writer.stopped = true);
    for (Thread thread : threads) {
      thread.join();
    }
  }

  /** Reads every row and returns the verdict. */
  public Outcome outcome() {
    List<String> faults =
        writers.stream().map(Writer::fault).filter(fault -> !fault.isEmpty()).toList();
    return new Outcome(
        writers.stream().mapToLong(writer -> writer.acknowledged.get()).sum(),
        faults.isEmpty() ? "whole" : "lost",
        faults.isEmpty(),
        Map.of("missing", String.join("; ", faults)));
  }
}
