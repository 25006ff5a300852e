package io.capstan.client.shell.bulk.load;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import org.jspecify.annotations.Nullable;

/** A buffered, append-only file of outcomes. Not thread-safe. */
final class OutcomeFile implements Closeable {
  private static final int BUFFER_BYTES = 2048 * Outcome.BYTES;

  private final FileChannel file;
  private final ByteBuffer pending = ByteBuffer.allocate(BUFFER_BYTES);

  /**
   * Takes ownership of the channel. Call {@link #truncate} before appending to an existing file.
   */
  OutcomeFile(FileChannel file) {
    this.file = file;
  }

  interface Cursor {
    /** Returns the next outcome, or null if no complete one is left. */
    @Nullable Outcome next() throws IOException;
  }

  void append(Outcome outcome) throws IOException {
    outcome.write(pending);
    if (!pending.hasRemaining()) {
      flush();
    }
  }

  void truncate(long outcomes) throws IOException {
    file.truncate(outcomes * Outcome.BYTES).position(outcomes * Outcome.BYTES);
  }

  void sync() throws IOException {
    flush();
    file.force(false);
  }

  Cursor read() throws IOException {
    flush();
    ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES).flip();
    return new Cursor() {
      private long offset;

      @Override
      public @Nullable Outcome next() throws IOException {
        while (buffer.remaining() < Outcome.BYTES) {
          int read = file.read(buffer.compact(), offset);
          buffer.flip();
          if (read < 0) {
            return null;
          }
          offset += read;
        }
        return Outcome.read(buffer);
      }
    };
  }

  private void flush() throws IOException {
    pending.flip();
    while (pending.hasRemaining()) {
      file.write(pending);
    }
    pending.clear();
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
