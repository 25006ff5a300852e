package io.capstan.server.frontend.http;

import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpDecoderConfig;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaders;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeadersFactory;
import io.grpc.netty.shaded.io.netty.handler.codec.http.TooLongHttpHeaderException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A header factory that limits the number of fields. Netty limits only their total size, and
 * thousands of tiny fields take far more memory than they do bytes on the wire.
 */
record BoundedHeaders(DefaultHttpHeadersFactory factory) implements HttpHeadersFactory {
  private static final int FIELDS_MAX = 200;
  private static final int BYTES_MAX = 32 << 10;

  /** Room for a scan whose prefix, bounds and cursor are fully percent-encoded 4 KiB keys. */
  private static final int LINE_BYTES_MAX = 48 << 10;

  static HttpDecoderConfig decoderConfig() {
    return new HttpDecoderConfig()
        .setMaxInitialLineLength(LINE_BYTES_MAX)
        .setMaxHeaderSize(BYTES_MAX)
        .setHeadersFactory(new BoundedHeaders(DefaultHttpHeadersFactory.headersFactory()))
        .setTrailersFactory(new BoundedHeaders(DefaultHttpHeadersFactory.trailersFactory()));
  }

  @Override
  public HttpHeaders newHeaders() {
    AtomicInteger fields = new AtomicInteger();
    return factory
        .withNameValidator(name -> {
          if (fields.incrementAndGet() > FIELDS_MAX) {
            throw new TooLongHttpHeaderException("more than " + FIELDS_MAX + " header fields");
          }
          factory.getNameValidator().validateName(name);
        })
        .newHeaders();
  }

  @Override
  public HttpHeaders newEmptyHeaders() {
    return newHeaders();
  }
}
