package io.capstan.jepsen.cluster;

import io.capstan.client.CapstanClient;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.Keyspace;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * Keyspace creation with retries, for freshly started clusters. The metadata group may change
 * leader during the request, and a busy machine may miss the deadline.
 */
public final class Keyspaces {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private Keyspaces() {}

  /**
   * Creates a keyspace unless it already exists.
   *
   * @throws CapstanException if creation fails with a permanent error
   * @throws IllegalStateException if the keyspace does not exist after a minute
   */
  public static void ensure(
      CapstanClient client, String name, Supplier<CompletionStage<Keyspace>> create) {
    AtomicReference<String> last = new AtomicReference<>("");
    var unused =
        Await.system()
            .until(
                () -> "there is a keyspace " + name + ": " + last.get(),
                TIMEOUT,
                () -> {
                  try {
                    return exists(client, name)
                        || create.get().toCompletableFuture().join().isInitialized();
                  } catch (CompletionException e) {
                    CapstanException refusal = CapstanException.from(e);
                    if (isPermanent(refusal.failure())) {
                      throw refusal;
                    }
                    last.set(refusal.toString());
                    return false;
                  }
                });
  }

  private static boolean exists(CapstanClient client, String name) {
    return client.admin().latestCluster().toCompletableFuture().join().keyspace(name).isPresent();
  }

  /**
   * Returns true if retrying cannot help. {@code VERSION_UNSUPPORTED} is retried, because some
   * features are rejected until every member has responded.
   */
  private static boolean isPermanent(Failure failure) {
    return failure.definite()
        && !failure.retryable()
        && failure != Failure.VERSION_UNSUPPORTED
        && failure != Failure.KEYSPACE_EXISTS;
  }
}
