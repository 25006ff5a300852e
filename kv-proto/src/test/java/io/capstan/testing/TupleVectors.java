package io.capstan.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;

/** The test vectors that every implementation of tuple keys must pass. */
public final class TupleVectors {
  private TupleVectors() {}

  /**
   * Returns JSON objects with a {@code tuple} in the HTTP API's form, and its stored {@code key}.
   */
  public static List<String> lines() throws IOException {
    try (InputStream file =
        Objects.requireNonNull(TupleVectors.class.getResourceAsStream("tuples.jsonl"))) {
      return new String(file.readAllBytes(), UTF_8).lines().toList();
    }
  }
}
