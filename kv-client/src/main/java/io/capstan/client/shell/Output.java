package io.capstan.client.shell;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A UTF-8 {@link PrintStream} that records the first I/O exception instead of swallowing it. As
 * thread-safe as its superclass.
 */
public final class Output extends PrintStream {
  private final Sink sink;

  /** Creates a stream that writes to {@code to} and does not flush automatically. */
  public Output(OutputStream to) {
    this(new Sink(to));
  }

  private Output(Sink sink) {
    super(sink, false, StandardCharsets.UTF_8);
    this.sink = sink;
  }

  /** Flushes the stream and returns the first I/O exception, if any. */
  public Optional<IOException> failure() {
    flush();
    return Optional.ofNullable(sink.failure);
  }

  private static final class Sink extends FilterOutputStream {
    private volatile @Nullable IOException failure;

    Sink(OutputStream to) {
      super(to);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      recordFailure(() -> out.write(bytes, offset, length));
    }

    @Override
    public void write(int b) throws IOException {
      recordFailure(() -> out.write(b));
    }

    @Override
    public void flush() throws IOException {
      recordFailure(out::flush);
    }

    private void recordFailure(Action action) throws IOException {
      try {
        action.run();
      } catch (IOException e) {
        if (failure == null) {
          failure = e;
        }
        throw e;
      }
    }

    private interface Action {
      void run() throws IOException;
    }
  }
}
