package io.capstan;

import io.capstan.internal.sdk.request.KeyText;
import io.capstan.tuple.OrderedText;
import java.time.Instant;
import java.util.UUID;

/** A codec whose bytes sort like the values. */
final class OrderedCodec<T> implements Codec<T> {
  static final OrderedCodec<Long> NUMBERS = new OrderedCodec<>(OrderedText.NUMBERS);
  static final OrderedCodec<Double> DOUBLES = new OrderedCodec<>(OrderedText.DOUBLES);
  static final OrderedCodec<Instant> INSTANTS = new OrderedCodec<>(OrderedText.INSTANTS);
  static final OrderedCodec<UUID> UUIDS = new OrderedCodec<>(OrderedText.UUIDS);

  private final OrderedText<T> encoding;

  private OrderedCodec(OrderedText<T> encoding) {
    this.encoding = encoding;
  }

  @Override
  public byte[] encode(T value) {
    return TextCodec.UTF_8.encode(encoding.format(value));
  }

  @Override
  public T decode(byte[] bytes) {
    String text = TextCodec.UTF_8.decode(bytes);
    return encoding
        .parse(text)
        .orElseThrow(() ->
            new IllegalArgumentException(
                "'%s' is not an ordered %s; read it with the codec that wrote it"
                    .formatted(KeyText.printed(text), encoding.type().getSimpleName())));
  }
}
