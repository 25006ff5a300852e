package io.capstan.server.core;

import com.google.protobuf.ByteString;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import org.jspecify.annotations.Nullable;

/**
 * The value stored under a key, with its metadata.
 *
 * @param flags one byte of flags that describe the payload; 0 for a plain user value
 * @param expiryMillis the shard time at which the row expires, or 0 for never
 * @param version the version of the write that produced the row
 * @param payload the user's value
 * @param seen for an in-flight write in an EVENTUAL keyspace, the version that its writer last saw;
 *     null if there is none or the row is already stored
 */
public record Row(
    int flags, long expiryMillis, Version version, ByteString payload, @Nullable Stamp seen) {
  /** The flag that marks a tombstone. Used only in EVENTUAL keyspaces. */
  public static final int DELETED = 1;

  /** The flag of a CRDT's state, which is merged with the stored state instead of replacing it. */
  public static final int CRDT = 2;

  /** The flag of a CRDT state without values, such as a removal. */
  public static final int EMPTY = 4;

  /** The flag of an addition with a request id, which is eventually folded into its counter. */
  public static final int FOLDABLE = 8;

  public Row {
    if (flags < 0 || flags > 0xFF) {
      throw new IllegalArgumentException("flags are one byte, not " + flags);
    }
    if (expiryMillis < 0) {
      throw new IllegalArgumentException("expiryMillis is " + expiryMillis + ", below 0");
    }
  }

  public Row(int flags, long expiryMillis, Version version, ByteString payload) {
    this(flags, expiryMillis, version, payload, null);
  }

  public Row withSeen(@Nullable Stamp last) {
    return new Row(flags, expiryMillis, version, payload, last);
  }

  /** Returns a plain row that never expires. */
  public static Row of(Version version, ByteString payload) {
    return new Row(0, 0, version, payload);
  }

  /** Returns the tombstone that a delete writes in an EVENTUAL keyspace. */
  public static Row tombstone(Version version) {
    return new Row(DELETED, 0, version, ByteString.EMPTY);
  }

  public boolean isDeleted() {
    return (flags & DELETED) != 0;
  }

  public boolean isCrdt() {
    return (flags & CRDT) != 0;
  }

  /** Returns true if the row only removes data, so that a replica accepts it on a full disk. */
  public boolean isRemoval() {
    return (flags & (DELETED | EMPTY)) != 0;
  }

  /** Returns true if the row is neither deleted nor expired at a time on its expiry's clock. */
  public boolean isLiveAt(long nowMillis) {
    return !isDeleted() && (expiryMillis == 0 || nowMillis < expiryMillis);
  }
}
