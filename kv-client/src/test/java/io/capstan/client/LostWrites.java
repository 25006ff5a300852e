package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.v1.Conflict;
import io.capstan.v1.ConflictingWrite;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;

/** Factories for conflict journal entries. */
public final class LostWrites {
  private LostWrites() {}

  /** Returns a write at {@code millis} that lost to a write at {@code lostToMillis}. */
  public static Conflict lost(String key, String value, long millis, long lostToMillis) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    ByteString version = version(millis);
    return Conflict.newBuilder()
        .setPosition(bytes.concat(ByteString.copyFrom(new byte[2])).concat(version))
        .setKey(bytes)
        .setLost(write(value, millis))
        .setLostTo(version(lostToMillis))
        .build();
  }

  public static ConflictingWrite write(String value, long millis) {
    ByteString bytes = ByteString.copyFromUtf8(value);
    return ConflictingWrite.newBuilder()
        .setVersion(version(millis))
        .setValue(bytes)
        .setValueBytes(bytes.size())
        .build();
  }

  public static ByteString version(long millis) {
    return ByteString.copyFrom(new Stamp(HybridTime.ofMillis(millis), 1, 2, 3).toBytes());
  }
}
