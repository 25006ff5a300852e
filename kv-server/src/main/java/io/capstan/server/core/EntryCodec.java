package io.capstan.server.core;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.log.v1.ShardEntry;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The bytes of one entry in a shard's log: a format byte, then the {@link ShardEntry}.
 *
 * <p>No checksum: the log has its own.
 */
public final class EntryCodec {
  /** The format of releases 1 and 2. */
  public static final int FORMAT = 1;

  /**
   * The format of entries with the leader's age, which release 2 would misapply. It stops at them.
   */
  public static final int FORMAT_MAX = 2;

  private EntryCodec() {}

  /** The inverse of {@link #decode}. */
  public static byte[] encode(ShardEntry entry) {
    byte[] bytes = new byte[1 + entry.getSerializedSize()];
    bytes[0] = (byte) (entry.hasLeaderAgeMillis() ? FORMAT_MAX : FORMAT);
    try {
      entry.writeTo(CodedOutputStream.newInstance(bytes, 1, bytes.length - 1));
    } catch (IOException e) {
      throw new AssertionError("an array has no input or output that can fail", e);
    }
    return bytes;
  }

  /**
   * Reads an entry; nothing of the result refers to the buffer, and its position stays.
   *
   * @throws UnknownCommandException when the bytes are not an entry of a known format
   */
  public static ShardEntry decode(ByteBuffer bytes) {
    ByteBuffer rest = bytes.duplicate();
    if (!rest.hasRemaining()) {
      throw new UnknownCommandException("an empty entry");
    }
    int format = Byte.toUnsignedInt(rest.get());
    if (format < FORMAT || format > FORMAT_MAX) {
      throw new UnknownCommandException(
          "an entry of format " + format + ", known are formats up to " + FORMAT_MAX);
    }
    try {
      return ShardEntry.parseFrom(rest);
    } catch (InvalidProtocolBufferException e) {
      throw new UnknownCommandException("an entry that is not a ShardEntry message", e);
    }
  }
}
