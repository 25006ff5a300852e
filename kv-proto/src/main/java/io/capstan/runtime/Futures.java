package io.capstan.runtime;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The ends of asynchronous chains. A stage that is simply discarded swallows the exceptions of its
 * callbacks. These methods pass them to the thread's uncaught exception handler, which in a node
 * logs them.
 */
public final class Futures {
  private Futures() {}

  /**
   * Runs {@code callback} when {@code stage} completes, as {@link CompletionStage#whenComplete}
   * does. The callback handles the stage's failure; an exception of its own is reported.
   */
  public static <T extends @Nullable Object> void onCompletion(
      CompletionStage<T> stage, BiConsumer<? super T, @Nullable Throwable> callback) {
    var unused =
        stage.handle((value, failure) -> {
          try {
            callback.accept(value, failure);
          } catch (RuntimeException | Error e) {
            report(e);
          }
          return null;
        });
  }

  /**
   * Runs {@code callback} on {@code executor} when {@code stage} completes, and reports its
   * exception. The callback is dropped if the executor rejects it, so the executor must do that
   * only after shutdown.
   */
  public static <T extends @Nullable Object> void onCompletionAsync(
      CompletionStage<T> stage,
      Executor executor,
      BiConsumer<? super T, @Nullable Throwable> callback) {
    var unused =
        stage.handleAsync(
            (value, failure) -> {
              try {
                callback.accept(value, failure);
              } catch (RuntimeException | Error e) {
                report(e);
              }
              return null;
            },
            executor);
  }

  /** Lets {@code stage} run with nobody waiting, and reports any failure except cancellation. */
  public static void reportFailure(CompletionStage<?> stage) {
    var unused =
        stage.handle((value, failure) -> {
          if (failure != null && !(unwrap(failure) instanceof CancellationException)) {
            report(unwrap(failure));
          }
          return null;
        });
  }

  /**
   * Marks a best-effort request, whose failure is expected and needs no handling. The stage must
   * not include callbacks whose exceptions matter.
   */
  public static void ignoreFailure(CompletionStage<?> stage) {}

  /** Returns the cause of {@code failure}, without the wrappers that futures add. */
  public static Throwable unwrap(Throwable failure) {
    Throwable cause = failure.getCause();
    boolean wrapper =
        failure instanceof CompletionException || failure instanceof ExecutionException;
    return wrapper && cause != null ? unwrap(cause) : failure;
  }

  static void report(Throwable failure) {
    Thread thread = Thread.currentThread();
    thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
  }
}
