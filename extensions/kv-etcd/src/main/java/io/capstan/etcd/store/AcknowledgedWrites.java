package io.capstan.etcd.store;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import java.util.Comparator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The latest write that this node has acknowledged but may not have applied. An etcd member applies
 * a write before it responds, so its serializable reads see that write. A Capstan follower responds
 * earlier, and makes those reads wait instead. Thread-safe.
 */
final class AcknowledgedWrites {
  private static final Comparator<Write> ORDER =
      Comparator.comparingInt(Write::keyspace).thenComparingLong(Write::revision);

  private final AtomicReference<@Nullable Write> latest = new AtomicReference<>();

  private record Write(int keyspace, long revision, ByteString sessionToken) {}

  void add(int keyspaceIncarnation, long revision, ByteString sessionToken) {
    Write write = new Write(keyspaceIncarnation, revision, sessionToken);
    latest.updateAndGet(held -> held == null || ORDER.compare(write, held) > 0 ? write : held);
  }

  /**
   * Completes once the local replica has the writes added so far, or has failed to catch up. A
   * failed wait is not repeated, because serializable reads must work without a leader.
   *
   * @param sessionRead reads the local replica at level SESSION, with the given token
   */
  CompletionStage<?> applied(Function<ByteString, CompletionStage<?>> sessionRead) {
    Write write = latest.get();
    if (write == null) {
      return CompletableFuture.completedFuture(true);
    }
    return sessionRead
        .apply(write.sessionToken())
        .handle((result, failure) -> {
          if (Calls.is(failure, Failure.OVERLOADED)) {
            throw new CompletionException(Futures.unwrap(failure));
          }
          boolean waited = failure == null || Calls.is(failure, Failure.NOT_CAUGHT_UP);
          return waited && latest.compareAndSet(write, null);
        });
  }
}
