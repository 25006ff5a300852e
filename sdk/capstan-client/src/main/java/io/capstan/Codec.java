package io.capstan;

import java.util.Arrays;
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
   * among positive numbers of equal length. A prefix is also text, so the prefix 1 matches 10.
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
   * Returns a JSON codec, which requires {@code jackson-databind} on the class path. Fields of
   * {@code java.time} types also require {@code jackson-datatype-jsr310}. To use your own mapper,
   * see {@link JsonCodec}.
   *
   * <p>The codec ignores unknown fields, so an older class can read a newer one's rows. <b>Writing
   * such a value back erases those fields</b>, unless the class keeps them with
   * {@code @JsonAnySetter} and {@code @JsonAnyGetter}.
   */
  static <T> Codec<T> json(Class<T> type) {
    return JsonCodec.of(type);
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
