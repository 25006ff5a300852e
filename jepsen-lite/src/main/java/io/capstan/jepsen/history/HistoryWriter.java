package io.capstan.jepsen.history;

import io.capstan.util.JsonWriter;
import java.io.IOException;
import java.io.Writer;

/**
 * A writer of events as JSON lines, in call order. Each line is one object with the fields of
 * {@link Event}. The type is in lower case, and a null {@code value} or an empty {@code receipt} is
 * omitted. Thread-safe.
 */
public final class HistoryWriter implements AutoCloseable {

  private final Writer out;

  /** Creates a writer that owns the stream and closes it in {@link #close}. */
  public HistoryWriter(Writer out) {
    this.out = out;
  }

  public synchronized void write(Event event) throws IOException {
    out.write(
        JsonWriter.text(json ->
            json.field("type", event.type().word())
                .field("process", event.process())
                .field("nanos", event.nanos())
                .field("node", event.node())
                .field("level", event.level())
                .field("operation", event.operation())
                .field("key", event.key())
                .optional("value", event.value())
                .fieldIf(!event.receipt().isEmpty(), "receipt", event.receipt())));
    out.write('\n');
  }

  /** Flushes events to the operating system, so that they survive a crash of this process. */
  public synchronized void flush() throws IOException {
    out.flush();
  }

  @Override
  public synchronized void close() throws IOException {
    out.close();
  }
}
