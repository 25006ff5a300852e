package io.capstan.server.cluster.usage;

import com.google.protobuf.ByteString;
import io.capstan.ring.HashTag;
import io.capstan.v1.MeasureUsageRequest;
import java.util.List;

/** The rule that names a key's group, as {@link MeasureUsageRequest} defines it. */
final class KeyGroups {
  private static final ByteString TUPLE_PART_END = ByteString.copyFromUtf8("#");
  private static final ByteString TUPLE_TAG_END = ByteString.copyFromUtf8("#}");
  private static final List<ByteString> OF_TUPLES = List.of(TUPLE_TAG_END, TUPLE_PART_END);
  private static final List<ByteString> OF_TEXT =
      List.of(ByteString.copyFromUtf8("/"), ByteString.copyFromUtf8(":"));

  private KeyGroups() {}

  static ByteString of(ByteString key, MeasureUsageRequest request) {
    if (request.getByTag()) {
      byte[] tag = HashTag.of(key.toByteArray());
      return tag.length == key.size() ? ByteString.EMPTY : ByteString.copyFrom(tag);
    }
    List<ByteString> delimiters = delimiters(key, request);
    int end = request.getPrefix().size();
    int levels = Math.max(1, request.getDepth());
    int at = end;
    while (at < key.size() && levels > 0) {
      int length = delimiterLength(key, at, delimiters);
      at += Math.max(1, length);
      if (length > 0) {
        end = at;
        levels--;
      }
    }
    return ByteString.copyFrom(key.substring(0, end).toByteArray());
  }

  private static List<ByteString> delimiters(ByteString key, MeasureUsageRequest request) {
    if (!request.getDelimiter().isEmpty()) {
      return List.of(request.getDelimiter());
    }
    return key.endsWith(TUPLE_PART_END) || key.endsWith(TUPLE_TAG_END) ? OF_TUPLES : OF_TEXT;
  }

  /** Returns the length of the first delimiter that the key has at an offset, or 0. */
  private static int delimiterLength(ByteString key, int at, List<ByteString> delimiters) {
    for (ByteString delimiter : delimiters) {
      if (key.byteAt(at) == delimiter.byteAt(0) && key.substring(at).startsWith(delimiter)) {
        return delimiter.size();
      }
    }
    return 0;
  }
}
