package io.capstan.client.admin;

import io.capstan.client.transport.AdminCalls;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.RotateTokenRequest;
import io.capstan.v1.SetUserRequest;
import io.capstan.v1.SetUserResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The replacement of a user's token, with the oldest request that can express it. */
public record TokenRotation(AdminCalls calls, AdminRetries retries) {
  /** Issues a token, and lets the earlier ones remain valid for {@code overlap}. */
  public CompletionStage<SetUserResponse> run(String name, Duration ttl, Duration overlap) {
    long ttlMillis = millis("ttl", ttl);
    if (overlap.isZero()) { // Release 2 supports this call.
      SetUserRequest plain =
          SetUserRequest.newBuilder()
              .setName(name)
              .setNewToken(true)
              .setTokenTtlMillis(ttlMillis)
              .build();
      return retries.change((address, limit) -> calls.setUser(address, plain, limit));
    }
    RotateTokenRequest request =
        RotateTokenRequest.newBuilder()
            .setName(name)
            .setTokenTtlMillis(ttlMillis)
            .setOverlapMillis(millis("overlap", overlap))
            .build();
    return retries
        .change((address, limit) -> calls.rotateToken(address, request, limit))
        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(explainOverlap(failure)));
  }

  private static long millis(String name, Duration period) {
    if (!period.isZero() && period.toMillis() < 1) {
      throw new IllegalArgumentException(
          name + " is " + period + "; it must be zero or at least 1 ms");
    }
    return period.toMillis();
  }

  /** Replaces the "method not found" of a release 2 node with the remedy. */
  private static Throwable explainOverlap(Throwable failure) {
    return CapstanException.from(failure).failure() == Failure.VERSION_UNSUPPORTED
        ? CapstanException.of(
            Failure.VERSION_UNSUPPORTED,
            "this cluster does not support a token overlap yet, so the token is unchanged; upgrade all"
                + " nodes, then run kv admin upgrade --finish")
        : failure;
  }
}
