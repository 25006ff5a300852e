package io.capstan.internal.sdk.consumer;

import io.capstan.error.Failure;
import org.jspecify.annotations.Nullable;

/** The exceptions of the published API, which a handler throws and a failure listener receives. */
public interface TypedFailures {
  /** Unwraps an exception, and converts it if it comes from the low-level client. */
  Throwable translate(Throwable thrown, String request);

  /** Returns the error code of a published exception, or null for any other. */
  @Nullable Failure codeOf(Throwable thrown);

  /** Returns true for a published exception after which a retry may succeed. */
  boolean isUnavailable(Throwable thrown);

  /** Returns true for the exception of a transaction that required a lost lock. */
  boolean isLockLost(Throwable thrown);

  /** Abandons the write of unknown outcome that a published exception carries, if any. */
  void forgetWrite(Throwable thrown);
}
