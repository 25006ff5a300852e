package io.capstan;

import java.time.Instant;
import java.util.Arrays;
import java.util.UUID;
import java.util.function.Function;

/**
 * A converter between keys or values and their stored bytes.
 *
 * <p>Thread safety: implementations must be safe for concurrent use.
 *
 * @param <T> the type of the encoded objects
 */
public interface Codec<T> {
  /**
   * Returns the bytes to store for {@code value}.
   *
   * @throws RuntimeException if the value cannot be encoded; the exception propagates to the caller
   *     of the keyspace operation
   */
  byte[] encode(T value);

  /**
   * Decodes bytes produced by {@link #encode}, possibly by another release of the application.
   *
   * @throws RuntimeException if the bytes are invalid; the client wraps it in a {@link
   *     CodecException} that identifies the row
   */
  T decode(byte[] bytes);

  /**
   * Returns true if two decoded values are interchangeable in a condition such as that of {@link
   * Keyspace#replaceValue}. The default compares their encodings rather than calling {@code
   * equals}, which may ignore fields.
   */
  default boolean isSameValue(T first, T second) {
    return Arrays.equals(encode(first), encode(second));
  }

  /**
   * Returns the codec that the client uses for keys and map fields, which it finds by their bytes.
   * A codec whose encoding has changed returns one that still writes the original encoding. The
   * default returns this codec.
   */
  default Codec<T> forKeys() {
    return this;
  }

  /**
   * Returns the {@code String}, {@code Number} or {@code Boolean} that this codec writes for {@code
   * value} in a field of a JSON row. An {@link IndexQuery} converts its values with this method,
   * and refuses any other result.
   *
   * <p>The JSON codecs ask their mapper. The default returns an enum's name, and the text of a UUID
   * or of a value of {@code java.time}. A codec that wraps another should delegate to that one.
   */
  default Object fieldValue(Object value) {
    return IndexValues.standard(value);
  }

  /** Returns a codec for UTF-8 strings. Keys encoded with it are scanned in code point order. */
  static Codec<String> utf8() {
    return TextCodec.UTF_8;
  }

  /** Returns the identity codec, which does not copy the arrays. */
  static Codec<byte[]> bytes() {
    return of(Function.identity(), Function.identity());
  }

  /**
   * Returns a codec for numbers as decimal text, the format of {@link Keyspace#increment}.
   *
   * <p><b>Keys are scanned in the order of their text</b>: 1, 10, 11, 2. That is numeric order only
   * among positive numbers of equal length. A prefix is also text, so the prefix 1 matches 10. For
   * new keys, prefer {@link #orderedNumber}.
   *
   * <p>The start and end of a range are numeric: the range from 5 to 20 has exactly the keys 5 to
   * 19. The client reads and discards keys of other lengths that sort between them. At worst, that
   * costs one page per shard for each number in the range, or one scan of the keyspace if that is
   * less. A range deletion lists the keys and deletes them one by one.
   */
  static Codec<Long> number() {
    return TextCodec.NUMBER;
  }

  /**
   * Returns a codec for keys that sort in numeric order. {@link Keyspace#increment} does not use
   * it.
   */
  static Codec<Long> orderedNumber() {
    return OrderedCodec.NUMBERS;
  }

  /** Returns a codec for keys that sort in the order of {@link Double#compare}. */
  static Codec<Double> orderedDouble() {
    return OrderedCodec.DOUBLES;
  }

  /** Returns a codec for keys that sort by time, to the nanosecond. */
  static Codec<Instant> instant() {
    return OrderedCodec.INSTANTS;
  }

  /**
   * Returns a codec for UUIDs in their standard text form. Unlike {@link UUID#compareTo}, it sorts
   * them as unsigned numbers, so those of version 7 sort by time.
   */
  static Codec<UUID> uuid() {
    return OrderedCodec.UUIDS;
  }

  /** Returns a codec for keys that sort by component, and whose prefixes are whole components. */
  static Codec<Key> tuple() {
    return tuple(0);
  }

  /**
   * Like {@link #tuple()}, but makes the first components the hash tag. In a keyspace with hash
   * tags, keys that share them stay on the same replicas, and a scan of those keys needs no others.
   *
   * @param taggedComponents how many components form the tag. It is part of the stored keys, so
   *     every reader and writer must use the same number.
   */
  static Codec<Key> tuple(int taggedComponents) {
    return new TupleCodec(taggedComponents);
  }

  /**
   * Returns a JSON codec that supports records and {@code java.time}. It uses {@code
   * jackson-databind} 2 if that is on the class path, and otherwise 3. To use your own mapper, see
   * {@link JsonCodec} or {@link Jackson3Codec}.
   *
   * <p>The codec ignores unknown fields, so an older class can read a newer one's rows. <b>Writing
   * such a value back erases those fields</b>, unless the class keeps them with
   * {@code @JsonAnySetter} and {@code @JsonAnyGetter}.
   */
  static <T> Codec<T> json(Class<T> type) {
    if (isOnClassPath("com.fasterxml.jackson.databind.ObjectMapper")) {
      return JsonCodec.of(type);
    }
    if (isOnClassPath("tools.jackson.databind.ObjectMapper")) {
      return Jackson3Codec.of(type);
    }
    throw new IllegalStateException(
        "Codec.json needs Jackson; add jackson-databind 2 or 3 to your dependencies");
  }

  private static boolean isOnClassPath(String className) {
    try {
      Class.forName(className, false, Codec.class.getClassLoader());
      return true;
    } catch (ClassNotFoundException e) {
      return false;
    }
  }

  /** Returns a codec that delegates to the given functions. */
  static <T> Codec<T> of(Function<T, byte[]> encode, Function<byte[], T> decode) {
    return new Codec<>() {
      @Override
      public byte[] encode(T value) {
        return encode.apply(value);
      }

      @Override
      public T decode(byte[] bytes) {
        return decode.apply(bytes);
      }
    };
  }
}
