package io.capstan.jepsen.history;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.io.Writer;

/**
 * A writer of events as JSON lines, in call order. Each line is one object with the fields of
 * {@link Event}. The type is in lower case, and a null {@code value} or an empty {@code receipt} is
 * omitted. Thread-safe.
 */
public final class HistoryWriter implements AutoCloseable {
  private static final JsonFactory JSON = new JsonFactory();

  private final Writer out;

  /** Creates a writer that owns the stream and closes it in {@link #close}. */
  public HistoryWriter(Writer out) {
    this.out = out;
  }

  public synchronized void write(Event event) throws IOException {
    // The generator buffers one line and neither closes nor flushes the underlying stream.
    JsonGenerator json =
        JSON.createGenerator(out)
            .disable(JsonGenerator.Feature.AUTO_CLOSE_TARGET)
            .disable(JsonGenerator.Feature.FLUSH_PASSED_TO_STREAM);
    try (json) {
      json.writeStartObject();
      json.writeStringField("type", event.type().word());
      json.writeNumberField("process", event.process());
      json.writeNumberField("nanos", event.nanos());
      json.writeStringField("node", event.node());
      json.writeStringField("level", event.level());
      json.writeStringField("operation", event.operation());
      json.writeStringField("key", event.key());
      String value = event.value();
      if (value != null) {
        json.writeStringField("value", value);
      }
      if (!event.receipt().isEmpty()) {
        json.writeStringField("receipt", event.receipt());
      }
      json.writeEndObject();
    }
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
