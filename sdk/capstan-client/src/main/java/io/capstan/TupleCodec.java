package io.capstan;

import io.capstan.internal.sdk.request.KeyText;
import io.capstan.tuple.Tuple;

/** The codec of {@link Key}. */
final class TupleCodec implements Codec<Key> {
  /** The number of leading components in the hash tag, or 0 for no tag. */
  private final int tagged;

  TupleCodec(int tagged) {
    if (tagged < 0) {
      throw new IllegalArgumentException("the number of components is negative: " + tagged);
    }
    this.tagged = tagged;
  }

  @Override
  public byte[] encode(Key key) {
    return TextCodec.UTF_8.encode(new Tuple(key.components(), tagged).text());
  }

  @Override
  public Key decode(byte[] bytes) {
    String text = TextCodec.UTF_8.decode(bytes);
    return Tuple.parse(text)
        .map(Tuple::components)
        .filter(components -> new Tuple(components, tagged).text().equals(text))
        .map(components -> Key.of(components.toArray()))
        .orElseThrow(() ->
            new IllegalArgumentException(
                "'%s' is not a key of Codec.tuple(%s); read it with the codec that wrote it"
                    .formatted(KeyText.printed(text), tagged == 0 ? "" : tagged)));
  }
}
