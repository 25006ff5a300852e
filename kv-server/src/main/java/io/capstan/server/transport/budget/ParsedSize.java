package io.capstan.server.transport.budget;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An estimator of the heap that a serialized protobuf message needs once it is parsed. Two bytes on
 * the wire can become hundreds, so a limit on the message size is not enough. The estimate takes
 * one pass, and allocates nothing per field. Immutable.
 */
public final class ParsedSize {
  private static final int MESSAGE_BYTES = 32;
  private static final int FIELD_BYTES = 6;
  private static final int STRING_BYTES = 48;

  /** An element of a list of numbers, with the list's spare capacity. */
  private static final int NUMBER_BYTES = 12;

  /** An unknown field, which may need a set with a tree, five lists, and builders for them. */
  private static final int UNKNOWN_BYTES = 400;

  /** Protobuf's own recursion limit. */
  private static final int DEPTH_MAX = 100;

  private static final Layout GROUP = new Layout(0, 0);

  private final Layout root;
  private final long bytesMax;
  private final int stringBytesMax;

  /** A message type, with its fields by number. */
  private static final class Layout {
    final int objectBytes;
    final @Nullable Field[] fields;

    Layout(int objectBytes, int lastNumber) {
      this.objectBytes = objectBytes;
      this.fields = new Field[lastNumber + 1];
    }
  }

  private record Field(
      String name, int wireType, boolean repeated, boolean text, @Nullable Layout message) {}

  public ParsedSize(Descriptor type, long bytesMax) {
    this(type, bytesMax, Integer.MAX_VALUE);
  }

  ParsedSize(Descriptor type, long bytesMax, int stringBytesMax) {
    this.root = layout(type, new HashMap<>());
    this.bytesMax = bytesMax;
    this.stringBytesMax = stringBytesMax;
  }

  private static Layout layout(Descriptor type, Map<Descriptor, Layout> known) {
    Layout layout = known.get(type);
    if (layout != null) {
      return layout;
    }
    int slots = type.getRealOneofs().size();
    int lastNumber = 0;
    for (FieldDescriptor field : type.getFields()) {
      slots += field.getRealContainingOneof() == null ? 1 : 0;
      lastNumber = Math.max(lastNumber, field.getNumber());
    }
    layout = new Layout(MESSAGE_BYTES + slots * FIELD_BYTES, lastNumber);
    known.put(type, layout);
    for (FieldDescriptor field : type.getFields()) {
      layout.fields[field.getNumber()] =
          new Field(
              field.getName(),
              field.getLiteType().getWireType(),
              field.isRepeated(),
              field.getType() == FieldDescriptor.Type.STRING,
              field.getType() == FieldDescriptor.Type.MESSAGE
                  ? layout(field.getMessageType(), known)
                  : null);
    }
    return layout;
  }

  /**
   * Consumes a message and returns its estimated heap in bytes.
   *
   * @throws CapstanException LIMIT_EXCEEDED as soon as the estimate passes the limit
   * @throws IOException if the message is malformed
   */
  public long of(CodedInputStream message) throws IOException {
    return addMessage(0, message, root, 0);
  }

  private long addMessage(long before, CodedInputStream in, Layout type, int depth)
      throws IOException {
    if (depth > DEPTH_MAX) {
      throw new InvalidProtocolBufferException(
          "messages are nested more than " + DEPTH_MAX + " deep");
    }
    long total = before + type.objectBytes;
    for (int tag = in.readTag();
        tag != 0 && WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_END_GROUP;
        tag = in.readTag()) {
      int number = WireFormat.getTagFieldNumber(tag);
      total =
          addField(total, in, tag, number < type.fields.length ? type.fields[number] : null, depth);
      if (total > bytesMax) {
        throw CapstanException.of(
            Failure.LIMIT_EXCEEDED,
            "the request needs more than the %d bytes of memory that this node allows for one; send fewer or smaller elements at once"
                .formatted(bytesMax));
      }
    }
    return total;
  }

  private long addField(long total, CodedInputStream in, int tag, @Nullable Field field, int depth)
      throws IOException {
    int wireType = WireFormat.getTagWireType(tag);
    if (wireType == WireFormat.WIRETYPE_START_GROUP) {
      return addMessage(total + UNKNOWN_BYTES, in, GROUP, depth + 1);
    }
    if (wireType != WireFormat.WIRETYPE_LENGTH_DELIMITED) {
      in.skipField(tag);
      if (field == null || field.wireType() != wireType) {
        return total + UNKNOWN_BYTES;
      }
      return field.repeated() ? total + NUMBER_BYTES : total;
    }
    int length = in.readRawVarint32();
    if (field == null || field.message() == null) {
      in.skipRawBytes(length);
      return total + ofDelimited(field, length);
    }
    int outer = in.pushLimit(length);
    long withMessage = addMessage(total, in, field.message(), depth + 1);
    in.checkLastTagWas(0);
    in.popLimit(outer);
    return withMessage;
  }

  /** Returns the heap of a string, a packed list or an unknown field. */
  private long ofDelimited(@Nullable Field field, long length) {
    if (field != null && field.wireType() == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
      if (field.text() && length > stringBytesMax) {
        throw CapstanException.of(
            Failure.LIMIT_EXCEEDED,
            "bytes of the field '%s': %d, limit for any text = %d"
                .formatted(field.name(), length, stringBytesMax));
      }
      return STRING_BYTES + length;
    }
    if (field == null || !field.repeated()) {
      return UNKNOWN_BYTES + length;
    }
    return field.wireType() == WireFormat.WIRETYPE_VARINT ? length * NUMBER_BYTES : length * 2;
  }
}
