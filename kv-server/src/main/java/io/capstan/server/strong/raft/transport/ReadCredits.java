package io.capstan.server.strong.raft.transport;

import io.grpc.ServerCall;

/**
 * The flow control of an inbound call, which stops reading requests while the peer is not reading
 * replies. Confined to the {@link RaftLoop}.
 */
final class ReadCredits {
  private final ServerCall<?, ?> call;
  private int withheld;

  ReadCredits(ServerCall<?, ?> call) {
    this.call = call;
  }

  /** Requests another message, now or when the call becomes writable. */
  void add() {
    withheld++;
    grantIfWritable();
  }

  void grantIfWritable() {
    if (withheld > 0 && call.isReady()) {
      int count = withheld;
      withheld = 0; // The request can deliver messages, which add credits.
      call.request(count);
    }
  }
}
