package io.capstan.jepsen.run;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.HistoryWriter;
import io.capstan.jepsen.history.Recorder;
import io.capstan.runtime.Threads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A background writer that flushes recorded events to a file several times per second, so that a
 * killed run still leaves its history. Only one thread may call {@link #close}.
 */
public final class HistoryStream implements AutoCloseable {
  private static final Duration FLUSH_INTERVAL = Duration.ofMillis(250);

  private final Recorder recorder;
  private final HistoryWriter out;
  private final Thread thread;
  private volatile boolean closed;
  private int written;
  private @Nullable IOException failure;

  private HistoryStream(Recorder recorder, HistoryWriter out) {
    this.recorder = recorder;
    this.out = out;
    this.thread = Threads.daemon("jepsen-history", this::run);
  }

  /**
   * Creates the file and starts writing to it.
   *
   * @throws java.nio.file.FileAlreadyExistsException if the file exists
   */
  public static HistoryStream open(Path file, Recorder recorder) throws IOException {
    HistoryWriter out =
        new HistoryWriter(
            Files.newBufferedWriter(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE));
    HistoryStream stream = new HistoryStream(recorder, out);
    stream.thread.start();
    return stream;
  }

  private void run() {
    try {
      while (!closed) {
        Await.sleep(FLUSH_INTERVAL);
        flushNewEvents();
      }
    } catch (IOException e) {
      failure = e;
    }
  }

  private void flushNewEvents() throws IOException {
    List<Event> more = recorder.eventsFrom(written);
    for (Event event : more) {
      out.write(event);
    }
    out.flush();
    written += more.size();
  }

  /**
   * Writes the remaining events and closes the file.
   *
   * @throws IOException if any write failed, including in the background
   */
  @Override
  public void close() throws IOException {
    closed = true;
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while writing the history", e);
    }
    try (out) {
      if (failure != null) {
        throw failure;
      }
      flushNewEvents();
    }
  }
}
