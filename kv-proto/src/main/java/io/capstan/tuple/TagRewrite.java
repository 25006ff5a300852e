package io.capstan.tuple;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The change of tuple keys to those of the clients' {@code tuple(parts)}, whose hash tag is the
 * leading components. Two keys can get the same result only if their {@link #tagParts} differ.
 */
public record TagRewrite(int parts) {
  private static final int SHOWN_BYTES_MAX = 100;

  public TagRewrite {
    if (parts < 1) {
      throw new IllegalArgumentException("a hash tag has at least one component: " + parts);
    }
  }

  /** Returns the number of components in a key's tag, or empty if the key is not a tuple's. */
  public static OptionalInt tagParts(ByteString key) {
    return Tuple.parse(key).map(it -> OptionalInt.of(it.tagged())).orElse(OptionalInt.empty());
  }

  /**
   * Returns the key with the new tag.
   *
   * @throws CapstanException INVALID_ARGUMENT if the key is not a tuple of enough components, or
   *     LIMIT_EXCEEDED if the result is too long. The message names the key
   */
  public ByteString rewrite(ByteString key) {
    return rewrite(key, tuple(key));
  }

  /** Like {@link #rewrite(ByteString)}, but also requires the key's {@link #tagParts}. */
  public ByteString rewrite(ByteString key, int tagParts) {
    Tuple tuple = tuple(key);
    if (tuple.tagged() != tagParts) {
      throw mixed(key, tagParts);
    }
    return rewrite(key, tuple);
  }

  private ByteString rewrite(ByteString key, Tuple tuple) {
    if (tuple.components().size() < parts) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "key %s has fewer than the %d components of the hash tag; delete that row, or choose a shorter tag"
              .formatted(shown(key), parts));
    }
    ByteString tagged = ByteString.copyFromUtf8(new Tuple(tuple.components(), parts).text());
    if (tagged.size() > Limits.KEY_BYTES_MAX) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED,
          "key %s would have %d bytes with its hash tag, but the limit is %d; give that row a shorter key"
              .formatted(shown(key), tagged.size(), Limits.KEY_BYTES_MAX));
    }
    return tagged;
  }

  /** Returns the syntax with which each client library builds keys with this tag. */
  public String codecs() {
    return "Codec.tuple(%d) in Java, tuple_keys(tag=%d) in Python, tupleKeys({ tag: %d }) in TypeScript"
        .formatted(parts, parts, parts);
  }

  /** Returns the error for a tuple key whose tag is not of the length that other keys have. */
  public static CapstanException mixed(ByteString key, int expected) {
    return CapstanException.of(
        Failure.INVALID_ARGUMENT,
        "key %s was written with tuple(%d), and other keys with tuple(%d), so two rows could get the same key; move or delete the rows of one kind"
            .formatted(shown(key), tuple(key).tagged(), expected));
  }

  private static Tuple tuple(ByteString key) {
    Optional<Tuple> tuple = Tuple.parse(key);
    return tuple.orElseThrow(() ->
        CapstanException.of(
            Failure.INVALID_ARGUMENT,
            "key %s is not a tuple, so it cannot get a hash tag; delete that row, or leave the keys as they are"
                .formatted(shown(key))));
  }

  private static String shown(ByteString key) {
    ByteString start = key.substring(0, Math.min(key.size(), SHOWN_BYTES_MAX));
    return "'" + TextFormat.escapeBytes(start) + (start.size() < key.size() ? "...'" : "'");
  }
}
