package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Mark;
import io.capstan.runtime.Futures;
import io.capstan.server.log.LogPosition;
import io.capstan.server.scheduling.BackgroundScans;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.StoreClosedException;
import io.capstan.server.storage.StoreUnreadableException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The digest requests of one replica, each waiting for its mark in the log so that all replicas are
 * hashed at the same position.
 *
 * <p>When the mark is applied, the apply thread takes a store snapshot, which is cheap, and an
 * executor hashes it. A mark for which no digest is requested costs nothing. Thread-safe. No future
 * is completed while holding the lock.
 */
public final class DigestMarks implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DigestMarks.class);

  /** The maximum number of digests per shard that are waiting or being computed. */
  public static final int ARMED_MAX = 4;

  /** A replica with this many unfinished comparisons, each with a snapshot, skips further ones. */
  private static final int COMPARISONS_MAX = 2;

  private final RowStore store;
  private final ShardKeys keys;
  private final BackgroundScans hashing;
  private final Object lock = new Object();
  // Guarded by lock. Completed futures remove themselves.
  private final List<Armed> waiting = new ArrayList<>();
  // Guarded by lock. The number of digests waiting or being computed.
  private int unfinished;
  // Written under lock.
  private volatile boolean closed;
  private final AtomicInteger comparisons = new AtomicInteger();
  // The digest at the last mark of a replica comparison.
  private volatile @Nullable Compared compared;

  /**
   * This replica's result at a mark at which all replicas compute a digest for comparison.
   *
   * @param sha256 the digest, or empty if the replica could not be read
   */
  public record Compared(long nonce, LogPosition position, Optional<ByteString> sha256) {}

  private record Armed(long nonce, CompletableFuture<Digest> digest) {}

  /** Creates an instance that hashes at full speed. */
  public DigestMarks(RowStore store, ShardKeys keys, Executor hashing) {
    this(store, keys, BackgroundScans.unlimited(hashing));
  }

  /** Creates an instance. Tasks on {@code hashing} read the entire shard. */
  public DigestMarks(RowStore store, ShardKeys keys, BackgroundScans hashing) {
    this.store = store;
    this.keys = keys;
    this.hashing = hashing;
  }

  /**
   * Requests a digest at the mark with the given nonce. There is no timeout; cancelling or failing
   * the future releases its slot.
   *
   * @return the digest; fails with {@link Failure#OVERLOADED} if {@link #ARMED_MAX} digests are
   *     pending, and with {@link Failure#UNAVAILABLE} on {@link #close}
   */
  public CompletableFuture<Digest> arm(long nonce) {
    Armed armed = new Armed(nonce, new CompletableFuture<>());
    synchronized (lock) {
      if (closed) {
        return CompletableFuture.failedFuture(reopenedError());
      }
      if (unfinished == ARMED_MAX) {
        return CompletableFuture.failedFuture(tooMany());
      }
      unfinished++;
      waiting.add(armed);
    }
    Futures.onCompletion(armed.digest(), (digest, failure) -> finished(armed));
    return armed.digest();
  }

  /** Fails all unfinished digests. Called when the replica has stopped and is being replaced. */
  @Override
  public void close() {
    List<Armed> remaining;
    synchronized (lock) {
      closed = true;
      remaining = List.copyOf(waiting);
    }
    remaining.forEach(armed -> armed.digest().completeExceptionally(reopenedError()));
  }

  /** Returns the most recently completed comparison digest, if any. */
  public Optional<Compared> compared() {
    return Optional.ofNullable(compared);
  }

  /** Returns true while this replica is being hashed for a comparison. */
  public boolean isComparing() {
    return comparisons.get() > 0;
  }

  /** Starts the digests for a mark. Called on the apply thread right after its entry is written. */
  void passed(Mark mark, LogPosition position) {
    List<CompletableFuture<Digest>> digests = takeWaiting(mark.getNonce());
    if (mark.getCompared() && comparisons.get() < COMPARISONS_MAX) {
      comparisons.incrementAndGet();
      CompletableFuture<Digest> own = new CompletableFuture<>();
      Futures.onCompletion(
          own,
          (digest, failure) -> {
            if (failure == null) {
              publish(new Compared(mark.getNonce(), position, Optional.of(digest.sha256())));
            } else {
              comparisonFailed(mark, position, failure);
            }
            comparisons.decrementAndGet();
          });
      digests.add(own);
    }
    if (digests.isEmpty()) {
      return;
    }
    try {
      RowStore.View view = store.uncachedSnapshot();
      hashLater(view, position, digests);
    } catch (RuntimeException e) {
      digests.forEach(digest -> digest.completeExceptionally(e));
    }
  }

  private void comparisonFailed(Mark mark, LogPosition position, Throwable failure) {
    if (failure instanceof StoreUnreadableException) {
      LOG.error(
          "REPLICA_UNREADABLE: the local replica of shard {} cannot be read. Check the disk",
          keys.shard(),
          failure);
      publish(new Compared(mark.getNonce(), position, Optional.empty()));
    } else if (!closed && !(failure instanceof StoreClosedException)) {
      LOG.warn("The consistency check of shard {} did not finish", keys.shard(), failure);
    }
  }

  private void hashLater(
      RowStore.View view, LogPosition position, List<CompletableFuture<Digest>> digests) {
    try {
      hashing.threads().execute(() -> hash(view, position, digests));
    } catch (RuntimeException e) {
      view.close();
      throw e;
    }
  }

  private void hash(
      RowStore.View view, LogPosition position, List<CompletableFuture<Digest>> digests) {
    Future<?> allDone = CompletableFuture.allOf(digests.toArray(CompletableFuture<?>[]::new));
    try (view;
        var scan =
            hashing.beginDigest(
                "shard " + keys.shard(), store.diskBytes(ShardContents.prefixes(view, keys)))) {
      LongConsumer onRead =
          bytes -> {
            requireWanted(allDone);
            scan.read(bytes);
          };
      Digest result = new ShardHash(view, keys, onRead).compute(position);
      digests.forEach(digest -> digest.complete(result));
    } catch (RuntimeException e) {
      digests.forEach(digest -> digest.completeExceptionally(e));
    }
  }

  private void requireWanted(Future<?> allDone) {
    if (closed) {
      throw reopenedError();
    }
    if (allDone.isDone()) {
      throw new CancellationException("the digest is no longer needed");
    }
  }

  /** Keeps the result of the latest mark, because digests can finish in any order. */
  private void publish(Compared result) {
    synchronized (lock) {
      if (compared()
          .filter(last -> last.position().index() > result.position().index())
          .isEmpty()) {
        compared = result;
      }
    }
  }

  private List<CompletableFuture<Digest>> takeWaiting(long nonce) {
    synchronized (lock) {
      List<CompletableFuture<Digest>> taken = new ArrayList<>();
      for (Armed armed : waiting) {
        if (armed.nonce() == nonce) {
          taken.add(armed.digest());
        }
      }
      waiting.removeIf(armed -> armed.nonce() == nonce);
      return taken;
    }
  }

  private void finished(Armed armed) {
    synchronized (lock) {
      unfinished--;
      waiting.remove(armed);
    }
  }

  private CapstanException reopenedError() {
    return CapstanException.of(
        Failure.UNAVAILABLE,
        "the replica of shard %d was reopened; try again".formatted(keys.shard()));
  }

  private CapstanException tooMany() {
    return CapstanException.of(
        Failure.OVERLOADED,
        "shard %d has too many digests in progress (limit ARMED_MAX = %d); wait for one to finish"
            .formatted(keys.shard(), ARMED_MAX));
  }
}
