package io.capstan;

import io.capstan.client.retry.UnknownWrite;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/** What the layers below throw, as this library's callers get it. */
final class Failures {
  private static final int KEY_CHARACTERS_MAX = 100;

  /** The very same request is refused for good, and a new one may be served later. */
  private static final Set<Failure> PASSING =
      EnumSet.of(
          Failure.DISK_FULL,
          Failure.SESSION_EXPIRED,
          Failure.SEQUENCE_TOO_FAR,
          Failure.STAMP_TOO_OLD);

  private Failures() {}

  /** The failure of something that writes nothing. */
  static CapstanException of(io.capstan.error.CapstanException failure, String request) {
    return of(failure, request, null);
  }

  /** The failure of a stage of the client below that writes nothing. */
  static Throwable told(Throwable thrown, String request) {
    Throwable cause = cause(thrown);
    return cause instanceof io.capstan.error.CapstanException failure
        ? of(failure, request)
        : cause;
  }

  /**
   * @param request what was asked, such as {@code put of orders/1042}
   * @param write null: nothing is written, or nothing more can be known of it
   */
  static CapstanException of(
      io.capstan.error.CapstanException failure, String request, @Nullable PendingWrite write) {
    Failure code = Failure.valueOf(failure.failure().name());
    String message = request + ": " + failure.getMessage();
    if (code == Failure.INTERRUPTED) {
      return new InterruptedRequestException(message, failure, write);
    }
    if (code == Failure.CLIENT_CLOSED) {
      return new ClientClosedException(code, message, failure);
    }
    if (code == Failure.OUTCOME_UNKNOWN) {
      return new OutcomeUnknownException(code, message, failure, write);
    }
    return failure.failure().retryable() || !failure.failure().definite() || PASSING.contains(code)
        ? new UnavailableException(code, message, failure)
        : new RefusedException(code, message, failure);
  }

  /** The write that can be sent again; null: there is none. */
  static @Nullable UnknownWrite unknownWrite(Throwable failure) {
    return UnknownWrite.of(failure).orElse(null);
  }

  /** What a stage failed with, without the wrapping that stages add. */
  static Throwable cause(Throwable thrown) {
    Throwable cause = thrown;
    while ((cause instanceof CompletionException || cause instanceof ExecutionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }

  /** Whether a stage of the client below failed for this reason. */
  static boolean isFor(io.capstan.error.Failure reason, Throwable thrown) {
    return cause(thrown) instanceof io.capstan.error.CapstanException failure
        && failure.failure() == reason;
  }

  /** The same for the calling thread to throw, with its own stack. */
  static RuntimeException here(Throwable cause) {
    if (cause instanceof CapstanException failure) {
      return failure.here();
    }
    if (cause instanceof CodecException failure) {
      return new CodecException(String.valueOf(failure.getMessage()), failure);
    }
    if (cause instanceof RuntimeException failure) { // of a codec or a function of the caller's
      return failure;
    }
    return new IllegalStateException("the client failed; this is a bug", cause);
  }

  /** A key in a message: text stays on its line, and short. */
  static String printed(Object key) {
    String text = key instanceof byte[] bytes ? HexFormat.of().formatHex(bytes) : key.toString();
    StringBuilder line = new StringBuilder();
    text.codePoints()
        .limit(KEY_CHARACTERS_MAX)
        .forEach(
            c -> {
              if (Character.isISOControl(c) || Character.getType(c) == Character.FORMAT) {
                line.append("\\u%04x".formatted(c));
              } else {
                line.appendCodePoint(c);
              }
            });
    return text.codePointCount(0, text.length()) > KEY_CHARACTERS_MAX ? line + "…" : "" + line;
  }
}
