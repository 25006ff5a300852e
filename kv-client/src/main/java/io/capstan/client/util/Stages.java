package io.capstan.client.util;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Combinations of futures. */
public final class Stages {
  private Stages() {}

  /** Returns the results in order. Completes once all futures have, even if one fails earlier. */
  public static <T> CompletableFuture<List<T>> allOf(List<CompletableFuture<T>> parts) {
    return CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new))
        .thenApply(done -> parts.stream().map(CompletableFuture::join).toList());
  }
}
