package io.capstan.backup.s3;

import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.RetryableException;

/**
 * The content of an object, which makes the SDK retry the download if the connection fails.
 * HttpURLConnection can report a dropped connection as a normal end of the stream, and an intact
 * object would then look corrupt.
 */
final class ResponseBody extends InputStream {
  private final InputStream content;
  private long missing;

  /** Creates a stream of {@code length} bytes, or of unknown length if that is null. */
  ResponseBody(InputStream content, @Nullable Long length) {
    this.content = content;
    this.missing = length == null ? 0 : length;
  }

  @Override
  public int read() {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] buffer, int offset, int length) {
    try {
      int read = content.read(buffer, offset, length);
      if (read < 0 && missing > 0) {
        throw new IOException("the download ended " + missing + " bytes early");
      }
      missing -= Math.max(0, read);
      return read;
    } catch (IOException e) {
      throw RetryableException.create("the download failed", e);
    }
  }
}
