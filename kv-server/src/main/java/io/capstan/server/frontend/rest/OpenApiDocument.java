package io.capstan.server.frontend.rest;

import com.google.protobuf.ByteString;
import io.capstan.server.frontend.http.WebResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Objects;

/** The description of the API. */
final class OpenApiDocument {
  static final WebResponse RESPONSE =
      new WebResponse(200, Map.of("Content-Type", "application/json"), document());

  private OpenApiDocument() {}

  private static ByteString document() {
    try (InputStream file = OpenApiDocument.class.getResourceAsStream("openapi.json")) {
      return ByteString.copyFrom(Objects.requireNonNull(file, "openapi.json").readAllBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
