package io.capstan.server.strong.raft;

import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A Ratis message that passes the result of applying an entry to the in-process submitter without
 * serializing it.
 *
 * <p>Ratis keeps the message in its retry cache after the reply, so the result is released when
 * taken. Thread-safe.
 */
final class ApplyResultMessage implements Message {
  private @Nullable Object result;

  ApplyResultMessage(Object result) {
    this.result = result;
  }

  /** Returns the result on the first call and null afterward. */
  synchronized @Nullable Object take() {
    Object taken = result;
    result = null;
    return taken;
  }

  @Override
  public ByteString getContent() {
    return ByteString.EMPTY;
  }
}
