package io.capstan;

import java.util.function.Function;

/**
 * How keys or values of a keyspace become bytes and come back.
 *
 * <p>Thread safety: implementations must be safe for use by several threads.
 */
public interface Codec<T> {
  /**
   * The bytes to store.
   *
   * @throws RuntimeException for a value that has no bytes; the caller of the keyspace gets it
   */
  byte[] encode(T value);

  /**
   * Reads what {@link #encode} wrote, by this release of the program or by another.
   *
   * @throws RuntimeException for other bytes; it becomes a {@link CodecException} that names the
   *     row
   */
  T decode(byte[] bytes);

  /** Text. Keys in UTF-8 are scanned in the order of their code points. */
  static Codec<String> utf8() {
    return TextCodec.UTF_8;
  }

  /** The bytes themselves, not copied. */
  static Codec<byte[]> bytes() {
    return of(Function.identity(), Function.identity());
  }

  /** Numbers as decimal text, which is how {@link Keyspace#increment} keeps them. */
  static Codec<Long> number() {
    return TextCodec.NUMBER;
  }

  /**
   * JSON by Jackson, which the program must have on its class path ({@code jackson-databind}).
   * Fields that the class does not know are passed over, so that releases of a program can live
   * side by side. For a mapper of your own see {@link JsonCodec}.
   */
  static <T> Codec<T> json(Class<T> type) {
    return JsonCodec.of(type);
  }

  /** One from two functions. */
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
