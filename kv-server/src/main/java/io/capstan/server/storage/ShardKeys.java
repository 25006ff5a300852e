package io.capstan.server.storage;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.server.core.SessionKey;
import io.capstan.server.storage.RowKey.Kind;
import java.nio.ByteBuffer;

/** A factory for the storage keys of one shard. Immutable. */
public final class ShardKeys {
  private static final int GUEST_BYTES = Long.BYTES + Short.BYTES;

  private final int shard;

  public ShardKeys(int shard) {
    this.shard = new RowKey(Kind.APPLIED, 0, shard, ByteString.EMPTY).shard();
  }

  public int shard() {
    return shard;
  }

  /** Returns the key of a user row or, for an empty user key, the prefix of the keyspace's rows. */
  public RowKey row(int keyspaceIncarnation, ByteString userKey) {
    return new RowKey(Kind.ROW, keyspaceIncarnation, shard, userKey);
  }

  /** Returns the key of a row's expiry index entry. */
  public RowKey expiry(int keyspaceIncarnation, long expiryMillis, ByteString userKey) {
    ByteBuffer time = ByteBuffer.allocate(Long.BYTES).putLong(0, expiryMillis);
    ByteString rest = UnsafeByteOperations.unsafeWrap(time).concat(userKey);
    return new RowKey(Kind.EXPIRY, keyspaceIncarnation, shard, rest);
  }

  /** Returns the prefix of the keyspace's expiry index, which is ordered by expiry. */
  public RowKey expiries(int keyspaceIncarnation) {
    return new RowKey(Kind.EXPIRY, keyspaceIncarnation, shard, ByteString.EMPTY);
  }

  /** Extracts the shard time from an {@link #expiry} key. */
  public static long expiryMillisOf(RowKey expiry) {
    return expiry.rest().asReadOnlyByteBuffer().getLong();
  }

  /** Extracts the user key from an {@link #expiry} key. */
  public static ByteString userKeyOf(RowKey expiry) {
    return expiry.rest().substring(Long.BYTES);
  }

  /** Returns the key of a history record or, for an empty key, the prefix of the history. */
  public RowKey history(int keyspaceIncarnation, ByteString key) {
    return new RowKey(Kind.HISTORY, keyspaceIncarnation, shard, key);
  }

  /** Returns the prefix of the records of the keyspace's idempotency keys. */
  public RowKey idempotency(int keyspaceIncarnation) {
    return new RowKey(Kind.IDEMPOTENCY, keyspaceIncarnation, shard, ByteString.EMPTY);
  }

  /** Returns the prefix of the records of the keyspace's change feed. */
  public RowKey feed(int keyspaceIncarnation) {
    return new RowKey(Kind.FEED, keyspaceIncarnation, shard, ByteString.EMPTY);
  }

  /** Returns the prefix of the records of the keyspace's secondary indexes. */
  public RowKey indexes(int keyspaceIncarnation) {
    return index(keyspaceIncarnation, ByteString.EMPTY);
  }

  /** Returns the key of a record of the keyspace's secondary indexes. */
  public RowKey index(int keyspaceIncarnation, ByteString key) {
    return new RowKey(Kind.INDEX, keyspaceIncarnation, shard, key);
  }

  /** Returns the key of a session's deduplication state. */
  public RowKey session(long session) {
    byte[] id = ByteBuffer.allocate(Long.BYTES).putLong(session).array();
    return new RowKey(Kind.SESSION, 0, shard, UnsafeByteOperations.unsafeWrap(id));
  }

  /** Returns the key of a session that this or another shard opened. */
  public RowKey session(SessionKey session) {
    if (session.shard() == SessionKey.OWN) {
      return session(session.id());
    }
    ByteBuffer rest =
        ByteBuffer.allocate(GUEST_BYTES).putLong(session.id()).putShort((short) session.shard());
    return new RowKey(Kind.SESSION, 0, shard, UnsafeByteOperations.unsafeWrap(rest.array()));
  }

  /** Returns the prefix of all session keys. */
  public RowKey sessions() {
    return new RowKey(Kind.SESSION, 0, shard, ByteString.EMPTY);
  }

  /** Extracts the session from a {@link #session} key. */
  public static SessionKey sessionOf(byte[] key) {
    RowKey parsed = RowKey.parse(key);
    ByteBuffer rest = parsed.rest().asReadOnlyByteBuffer();
    if (parsed.kind() != Kind.SESSION
        || (rest.remaining() != Long.BYTES && rest.remaining() != GUEST_BYTES)) {
      throw new IllegalArgumentException("not the key of a session: " + parsed);
    }
    long id = rest.getLong();
    return new SessionKey(
        rest.hasRemaining() ? Short.toUnsignedInt(rest.getShort()) : SessionKey.OWN, id);
  }

  /** Returns the key of a transaction's record or, for an empty suffix, the prefix of all. */
  public RowKey transaction(ByteString suffix) {
    return new RowKey(Kind.TRANSACTION, 0, shard, suffix);
  }

  public RowKey applied() {
    return new RowKey(Kind.APPLIED, 0, shard, ByteString.EMPTY);
  }
}
