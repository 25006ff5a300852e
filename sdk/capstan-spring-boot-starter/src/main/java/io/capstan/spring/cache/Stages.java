package io.capstan.spring.cache;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

/** Functions for futures. The client's own are relocated in its jar. */
final class Stages {
  private Stages() {}

  /** Calls a supplier, and turns anything that it throws into a failed future. */
  static <T> CompletableFuture<T> of(Supplier<CompletableFuture<T>> supplier) {
    return CompletableFuture.completedFuture(supplier).thenCompose(Supplier::get);
  }

  /** Ends a chain with an action that receives the failure, or null after a success. */
  static void onCompletion(CompletableFuture<?> stage, Consumer<@Nullable Throwable> action) {
    stage
        .handle((value, failure) -> {
          action.accept(cause(failure));
          return true;
        })
        .exceptionally(bug -> {
          LogFactory.getLog(Stages.class).error("A callback of a cache failed", bug);
          return false;
        });
  }

  static @Nullable Throwable cause(@Nullable Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }

  /** Blocks for a result, and throws an unchecked failure as it is. */
  static <T> T join(CompletableFuture<T> stage) {
    try {
      return stage.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }
}
