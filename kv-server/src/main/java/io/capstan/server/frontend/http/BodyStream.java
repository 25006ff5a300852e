package io.capstan.server.frontend.http;

import com.google.protobuf.ByteString;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** A response body that is produced in chunks. The server calls it on the event loop. */
public interface BodyStream {
  /**
   * Returns the next chunk, or empty at the end. The server asks only after it has written the
   * previous chunk, and waits without a deadline. A failure aborts the connection.
   */
  CompletionStage<Optional<ByteString>> next();

  /** Returns the last bytes to send if the server ends the stream early, as it does at shutdown. */
  default ByteString interruption() {
    return ByteString.EMPTY;
  }

  /**
   * Returns true if the stream never completes, so that shutdown need not wait for a slow reader.
   */
  default boolean isEndless() {
    return false;
  }

  /** Releases the stream. Called exactly once, even if the client leaves before the first chunk. */
  void close();
}
