package io.capstan;

import io.capstan.internal.sdk.consumer.TypedFailures;
import io.capstan.runtime.Futures;
import org.jspecify.annotations.Nullable;

/** The exceptions of this package, as a consumer's instance needs to know them. */
final class ConsumerFailures implements TypedFailures {
  @Override
  public Throwable translate(Throwable thrown, String request) {
    return Failures.translate(thrown, request);
  }

  @Override
  public io.capstan.error.@Nullable Failure codeOf(Throwable thrown) {
    return thrown instanceof CapstanException typed
        ? io.capstan.error.Failure.valueOf(typed.failure().name())
        : null;
  }

  @Override
  public boolean isUnavailable(Throwable thrown) {
    return thrown instanceof UnavailableException;
  }

  @Override
  public boolean isLockLost(Throwable thrown) {
    return Futures.unwrap(thrown) instanceof LockLostException;
  }

  @Override
  public void forgetWrite(Throwable thrown) {
    if (thrown instanceof CapstanException typed) {
      typed.pendingWrite().ifPresent(PendingWrite::forget);
    }
  }
}
