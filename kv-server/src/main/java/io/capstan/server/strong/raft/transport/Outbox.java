package io.capstan.server.strong.raft.transport;

import io.capstan.peer.v1.RaftFrame;
import io.capstan.peer.v1.RaftMessage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * The sending side of a stream, which packs the messages of one iteration of the event loop into
 * shared frames. Confined to the {@link RaftLoop}.
 */
final class Outbox {
  /** The size at which a frame is sent. Its last message can take it beyond this size. */
  private static final int FRAME_BYTES = 1 << 20;

  /** The number of frames of replies that a client requests from gRPC in advance. */
  static final int FRAMES_AHEAD = 64;

  private final Executor loop;
  private final Consumer<RaftFrame> stream;
  private RaftFrame.Builder frame = RaftFrame.newBuilder();
  private int bytes;
  private boolean closed;

  Outbox(Executor loop, Consumer<RaftFrame> stream) {
    this.loop = loop;
    this.stream = stream;
  }

  void send(RaftMessage message) {
    if (frame.getMessagesCount() == 0) {
      loop.execute(this::flush);
    }
    frame.addMessages(message);
    bytes += message.getSerializedSize();
    if (bytes >= FRAME_BYTES) {
      flush();
    }
  }

  void sendEmptyFrame() {
    if (!closed) {
      stream.accept(RaftFrame.getDefaultInstance());
    }
  }

  private void flush() {
    RaftFrame full = frame.build();
    frame = RaftFrame.newBuilder();
    bytes = 0;
    if (!closed && full.getMessagesCount() > 0) {
      stream.accept(full);
    }
  }

  /** Discards the queued messages and all later ones. */
  void close() {
    closed = true;
  }
}
