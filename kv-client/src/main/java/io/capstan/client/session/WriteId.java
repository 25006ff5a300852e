package io.capstan.client.session;

import io.capstan.v1.RequestId;

/** The request id that makes a write safe to retry: a session and a sequence. Thread-safe. */
public final class WriteId {
  private final ShardIds owner;
  private final ShardSession session;
  private final long sequence;

  WriteId(ShardIds owner, ShardSession session, long sequence) {
    this.owner = owner;
    this.session = session;
    this.sequence = sequence;
  }

  /** Returns the id for one attempt. Its first incomplete sequence may advance between attempts. */
  public RequestId toProto() {
    return RequestId.newBuilder()
        .setSession(session.id())
        .setSequence(sequence)
        .setFirstIncomplete(session.firstIncomplete())
        .build();
  }

  /** Releases the id once the write has been resolved or will never be retried. Idempotent. */
  public void release() {
    owner.release(this);
  }

  /** Keeps the id's slot in the window, for a write of unknown outcome that may be retried. */
  public void hold() {
    owner.held(session);
  }

  /** Records that the shard has expired the session, so later writes use a new one. */
  public void sessionExpired() {
    owner.expired(session);
  }

  ShardSession session() {
    return session;
  }

  long sequence() {
    return sequence;
  }

  @Override
  public String toString() {
    return Long.toUnsignedString(session.id()) + "/" + sequence;
  }
}
