package io.capstan.client.merge;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.PartKey;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.stream.LongStream;

/**
 * The causal context of a read: the siblings of a key that a reader has seen. A write replaces
 * these and keeps any concurrent siblings.
 *
 * @param ids the ids of the siblings
 */
public record Seen(List<Long> ids) {
  /** The empty context. A write with it replaces nothing. */
  public static final Seen NOTHING = new Seen(List.of());

  public Seen {
    ids = List.copyOf(ids);
  }

  /**
   * Parses the output of {@link #text}.
   *
   * @throws CapstanException INVALID_ARGUMENT if the text is empty or malformed
   */
  public static Seen parse(String text) {
    byte[] bytes;
    try {
      bytes = Base64.getUrlDecoder().decode(text);
    } catch (IllegalArgumentException e) {
      throw malformed(text);
    }
    if (bytes.length == 0 || bytes.length % Long.BYTES != 0) {
      throw malformed(text);
    }
    ByteBuffer ids = ByteBuffer.wrap(bytes);
    return new Seen(
        LongStream.range(0, bytes.length / Long.BYTES).mapToObj(i -> ids.getLong()).toList());
  }

  private static CapstanException malformed(String text) {
    return CapstanException.of(
        Failure.INVALID_ARGUMENT, "'" + text + "' is not a valid list of seen values");
  }

  /** Returns this context as URL-safe text: letters, digits, hyphens and underscores. */
  public String text() {
    ByteBuffer bytes = ByteBuffer.allocate(ids.size() * Long.BYTES);
    ids.forEach(bytes::putLong);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.array());
  }

  List<PartKey> of(ByteString key) {
    return ids.stream()
        .map(id -> new PartKey(key, PartKey.Kind.VALUE, ByteString.EMPTY, id))
        .toList();
  }
}
