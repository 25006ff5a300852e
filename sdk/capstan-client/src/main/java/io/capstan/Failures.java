package io.capstan;

import io.capstan.client.retry.UnknownWrite;
import io.capstan.runtime.Futures;
import io.capstan.util.Spelling;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Translates exceptions of the low-level client into those of the public API. */
final class Failures {
  private static final int KEY_CHARACTERS_MAX = 100;

  /** Failures that are final for the rejected request, although a new one may succeed later. */
  private static final Set<Failure> TRANSIENT =
      EnumSet.of(
          Failure.DISK_FULL,
          Failure.TRANSACTION_CONFLICT,
          Failure.SESSION_EXPIRED,
          Failure.SEQUENCE_TOO_FAR,
          Failure.STAMP_TOO_OLD);

  private Failures() {}

  static CapstanException of(io.capstan.error.CapstanException failure, String request) {
    return of(failure, request, null);
  }

  /** Unwraps and translates the failure of a low-level stage that has no pending write. */
  static Throwable translate(Throwable thrown, String request) {
    Throwable cause = Futures.unwrap(thrown);
    return cause instanceof io.capstan.error.CapstanException failure
        ? of(failure, request)
        : cause;
  }

  /**
   * Translates a failure into the matching subclass of {@link CapstanException}.
   *
   * @param request a description for messages, such as {@code put of orders/1042}
   * @param write the pending write, or null if there is none or its outcome cannot be resolved
   */
  static CapstanException of(
      io.capstan.error.CapstanException failure, String request, @Nullable PendingWrite write) {
    Failure code = Failure.valueOf(failure.failure().name());
    String message = Spelling.visible(request + ": " + failure.getMessage());
    if (code == Failure.INTERRUPTED) {
      return new InterruptedRequestException(message, failure, write);
    }
    if (code == Failure.CLIENT_CLOSED) {
      return new ClientClosedException(code, message, failure);
    }
    if (code == Failure.OUTCOME_UNKNOWN) {
      return new OutcomeUnknownException(code, message, failure, write);
    }
    return failure.failure().retryable()
            || !failure.failure().definite()
            || TRANSIENT.contains(code)
        ? new UnavailableException(code, message, failure)
        : new RefusedException(code, message, failure);
  }

  /** Returns the retryable write that {@code failure} carries, or null if there is none. */
  static @Nullable UnknownWrite unknownWrite(Throwable failure) {
    return UnknownWrite.of(failure).orElse(null);
  }

  /** Returns whether a low-level stage failed with the given error code. */
  static boolean isFor(io.capstan.error.Failure reason, Throwable thrown) {
    return Futures.unwrap(thrown) instanceof io.capstan.error.CapstanException failure
        && failure.failure() == reason;
  }

  /** Returns the exception to rethrow, with this thread's stack trace if it is this library's. */
  static RuntimeException withCallerStack(Throwable cause) {
    if (cause instanceof CapstanException failure) {
      return failure.withCallerStack();
    }
    if (cause instanceof CodecException failure) {
      return new CodecException(String.valueOf(failure.getMessage()), failure);
    }
    if (cause instanceof RuntimeException failure) { // thrown by a codec or an application callback
      return failure;
    }
    return new IllegalStateException("the client failed; this is a bug", cause);
  }

  /** Formats a key for a message, escaping control characters and truncating long keys. */
  static String printed(Object key) {
    String text = key instanceof byte[] bytes ? HexFormat.of().formatHex(bytes) : key.toString();
    return isShortAscii(text) ? text : escaped(text);
  }

  private static boolean isShortAscii(String text) {
    boolean plain = text.length() <= KEY_CHARACTERS_MAX;
    for (int i = 0; plain && i < text.length(); i++) {
      plain = text.charAt(i) >= ' ' && text.charAt(i) <= '~';
    }
    return plain;
  }

  private static String escaped(String text) {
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
