package io.capstan.client.shell;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A UTF-8 {@link PrintStream} that records the first I/O exception instead of swallowing it. As
 * thread-safe as its superclass.
 */
public final class Output extends PrintStream {
  private final Sink sink;
  private final BooleanSupplier receivesErrors;

  /** Creates a stream that writes to {@code to} and does not flush automatically. */
  public Output(OutputStream to) {
    this(to, () -> false);
  }

  /** Creates a stream, given a test of whether standard error goes to the same place. */
  Output(OutputStream to, BooleanSupplier receivesErrors) {
    this(new Sink(to), receivesErrors);
  }

  private Output(Sink sink, BooleanSupplier receivesErrors) {
    super(sink, false, StandardCharsets.UTF_8);
    this.sink = sink;
    this.receivesErrors = receivesErrors;
  }

  /** Flushes, and returns true if a message on standard error must first end an open line. */
  boolean flushBeforeMessage() {
    flush();
    boolean isOpen = sink.hasOpenLine;
    sink.hasOpenLine = false;
    return isOpen && receivesErrors.getAsBoolean();
  }

  /** Flushes the stream and returns the first I/O exception, if any. */
  public Optional<IOException> failure() {
    flush();
    return Optional.ofNullable(sink.failure);
  }

  private static final class Sink extends FilterOutputStream {
    private volatile @Nullable IOException failure;
    private volatile boolean hasOpenLine;

    Sink(OutputStream to) {
      super(to);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      recordFailure(() -> out.write(bytes, offset, length));
      if (length > 0) {
        hasOpenLine = bytes[offset + length - 1] != '\n';
      }
    }

    @Override
    public void write(int b) throws IOException {
      recordFailure(() -> out.write(b));
      hasOpenLine = b != '\n';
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
