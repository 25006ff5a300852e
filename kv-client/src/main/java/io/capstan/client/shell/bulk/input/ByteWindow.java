package io.capstan.client.shell.bulk.input;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Arrays;

/**
 * A buffered file reader with arbitrary lookahead. Ignores data that is appended after
 * construction. Not thread-safe.
 */
public final class ByteWindow {
  private static final int INITIAL_BYTES = 1 << 16;
  static final int END = -1;

  private final FileChannel file;
  private final long fileBytes;
  private byte[] bytes = new byte[INITIAL_BYTES];
  private int start;
  private int end;

  /** The file offset of {@code bytes[start]}. */
  private long offset;

  public ByteWindow(FileChannel file, long offset) throws IOException {
    this.file = file;
    this.fileBytes = file.size();
    this.offset = offset;
  }

  public long offset() {
    return offset;
  }

  /** Returns the unsigned byte {@code ahead} bytes past the current position, or {@link #END}. */
  public int at(int ahead) throws IOException {
    if (start + ahead >= end && !fill(ahead)) {
      return END;
    }
    return bytes[start + ahead] & 0xff;
  }

  /** Copies a range, relative to the current position, that {@link #at} has already buffered. */
  byte[] copy(int from, int to) {
    return Arrays.copyOfRange(bytes, start + from, start + to);
  }

  /** Advances past bytes that {@link #at} has already buffered. */
  public void skip(int count) {
    start += count;
    offset += count;
  }

  /** Advances past the next newline, or to the end of the file. */
  void skipLine() throws IOException {
    int ahead = 0;
    int next = at(0);
    while (next != END && next != '\n') {
      if (++ahead == INITIAL_BYTES) {
        skip(ahead);
        ahead = 0;
      }
      next = at(ahead);
    }
    skip(next == END ? ahead : ahead + 1);
  }

  private boolean fill(int ahead) throws IOException {
    if (offset + ahead >= fileBytes) {
      return false;
    }
    makeRoom(ahead);
    while (start + ahead >= end) {
      long at = offset + end - start;
      int wanted = (int) Math.min(bytes.length - end, fileBytes - at);
      int read = file.read(ByteBuffer.wrap(bytes, end, wanted), at);
      if (read < 0) {
        throw new IOException(
            "the file was truncated to " + file.size() + " bytes while it was read");
      }
      end += read;
    }
    return true;
  }

  private void makeRoom(int ahead) {
    if (start > 0) {
      System.arraycopy(bytes, start, bytes, 0, end - start);
      end -= start;
      start = 0;
    }
    if (ahead >= bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.max(ahead + 1, 2 * bytes.length));
    }
  }
}
