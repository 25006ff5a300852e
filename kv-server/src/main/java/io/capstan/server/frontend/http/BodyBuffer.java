package io.capstan.server.frontend.http;

import com.google.protobuf.ByteString;
import java.io.OutputStream;
import java.util.function.IntConsumer;

/**
 * A buffer for a body, in small chunks. A growing array would need up to several times the size
 * that was reserved for it, because G1 rounds large arrays up to whole regions. Not thread-safe.
 */
public final class BodyBuffer extends OutputStream {
  private static final int CHUNK_BYTES = 64 << 10;

  private final ByteString.Output last = ByteString.newOutput();
  private final IntConsumer reserve;
  private ByteString chunks = ByteString.EMPTY;

  public BodyBuffer() {
    this(bytes -> {});
  }

  /** Creates a buffer that passes the size of each write to {@code reserve}, which may throw. */
  public BodyBuffer(IntConsumer reserve) {
    this.reserve = reserve;
  }

  @Override
  public void write(int value) {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) {
    reserve.accept(length);
    last.write(bytes, offset, length);
    if (last.size() >= CHUNK_BYTES) {
      chunks = toByteString();
      last.reset();
    }
  }

  public int size() {
    return chunks.size() + last.size();
  }

  public ByteString toByteString() {
    return chunks.concat(last.toByteString());
  }

  public void reset() {
    chunks = ByteString.EMPTY;
    last.reset();
  }
}
