package io.capstan;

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

  /** Returns a codec for UTF-8 strings. Keys encoded with it are scanned in code point order. */
  static Codec<String> utf8() {
    return TextCodec.UTF_8;
  }

  /** Returns the identity codec, which does not copy the arrays. */
  static Codec<byte[]> bytes() {
    return of(Function.identity(), Function.identity());
  }

  /** Returns a codec for numbers as decimal text, the format of {@link Keyspace#increment}. */
  static Codec<Long> number() {
    return TextCodec.NUMBER;
  }

  /**
   * Returns a JSON codec, which requires {@code jackson-databind} on the class path. It ignores
   * unknown fields, so different releases of an application can share data. To use your own mapper,
   * see {@link JsonCodec}.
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
