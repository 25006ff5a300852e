package io.capstan.server.core.transaction;

import com.google.protobuf.ByteString;
import io.capstan.util.Sha256;
import java.nio.ByteBuffer;
import java.security.MessageDigest;

/**
 * The SHA-256 digest of a range's keys and versions, each preceded by its length (4 bytes,
 * big-endian). Logs store it, so the encoding must never change. Not thread-safe.
 */
public final class RangeDigest {
  private final MessageDigest digest = Sha256.begin();
  private int rows;

  /** Adds the next row in ascending key order. */
  public void add(ByteString key, ByteString version) {
    ByteBuffer row = ByteBuffer.allocate(2 * Integer.BYTES + key.size() + version.size());
    key.copyTo(row.putInt(key.size()));
    version.copyTo(row.putInt(version.size()));
    digest.update(row.array());
    rows++;
  }

  public int rows() {
    return rows;
  }

  /** Returns the digest. May be called only once. */
  public ByteString finish() {
    return ByteString.copyFrom(digest.digest());
  }
}
