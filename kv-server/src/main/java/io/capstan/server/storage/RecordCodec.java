package io.capstan.server.storage;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import java.io.IOException;

/**
 * The codec for stored protobuf records (sessions, the applied record, metadata). The message is
 * the body of a {@link SealedValue}.
 */
public final class RecordCodec {
  private RecordCodec() {}

  public static byte[] encode(byte[] key, MessageLite message) {
    int size = message.getSerializedSize();
    byte[] value = SealedValue.allocate(size);
    try {
      message.writeTo(CodedOutputStream.newInstance(value, SealedValue.BODY, size));
    } catch (IOException e) {
      throw new AssertionError("I/O on a byte array cannot fail", e);
    }
    return SealedValue.seal(key, value);
  }

  /**
   * Decodes a value produced by {@link #encode}.
   *
   * @throws CorruptRowException if the value is corrupt or was encoded for another key
   */
  public static <M extends MessageLite> M decode(byte[] key, byte[] value, Parser<M> parser) {
    int size = SealedValue.verify(key, value);
    try {
      return parser.parseFrom(value, SealedValue.BODY, size);
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptRowException(key, "a record", e);
    }
  }
}
