package io.capstan;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/** A strict UTF-8 codec that rejects malformed input instead of replacing it. */
final class TextCodec implements Codec<String> {
  static final Codec<String> UTF_8 = new TextCodec();

  static final Codec<Long> NUMBER =
      Codec.of(
          number -> UTF_8.encode(Long.toString(number)),
          bytes -> Long.parseLong(UTF_8.decode(bytes)));

  private TextCodec() {}

  @Override
  public byte[] encode(String text) {
    try {
      ByteBuffer bytes = StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(text));
      byte[] exact = new byte[bytes.remaining()];
      bytes.get(exact);
      return exact;
    } catch (CharacterCodingException e) {
      throw new IllegalArgumentException("the text contains an unpaired surrogate", e);
    }
  }

  @Override
  public String decode(byte[] bytes) {
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException e) {
      throw new IllegalArgumentException("the bytes are not UTF-8", e);
    }
  }
}
