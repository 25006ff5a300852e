package io.capstan.internal.sdk.recipe;

import com.google.protobuf.ByteString;
import io.capstan.client.ShardHistory;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Timers;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Position;
import io.capstan.v1.ReadChanges;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The workers of one client that wait for an item. They share one watch, which wakes one worker and
 * ends. That worker either waits again, which restarts the watch, or wakes the next as it
 * {@linkplain #left leaves}, so no wake-up is lost.
 *
 * <p>A client that was woken in vain delays its next wake-up by a random time, so that idle clients
 * do not all claim each new item. At the longest backoff, the client is on <em>standby</em>: a
 * timer replaces its watch. It reacts as soon as with that backoff, but its requests no longer grow
 * with the items that others take. Thread-safe.
 */
@SuppressWarnings("CollectionUndefinedEquality") // futures are compared by identity
public final class IdleWorkers {
  private static final int POLL_MILLIS = 1_000;
  private static final int BACKOFF_MILLIS_MIN = 125;
  private static final int BACKOFF_MILLIS_MAX = 1_000;

  // Under a second, so that the QueueHead stays cached between two checks.
  private static final int STANDBY_MILLIS_MIN = 750;
  private static final int STANDBY_MILLIS_MAX = 950;

  private static final RandomGenerator JITTER = Randoms.system();

  private final KeyRange keys;

  // Guarded by this.
  private final Set<CompletableFuture<Boolean>> waiting = new LinkedHashSet<>();
  private boolean watching;
  private int backoffMillis;

  /** The latest delay, whose completion ends the watch. */
  private CompletableFuture<Boolean> delay = CompletableFuture.completedFuture(true);

  public IdleWorkers(KeyRange keys) {
    this.keys = keys;
  }

  /**
   * Completes {@code woken} when an item may be free. Completing it elsewhere ends the wait.
   *
   * @param revision a revision at which no item was free
   */
  public CompletionStage<Boolean> await(
      ShardHistory shard, long revision, CompletableFuture<Boolean> woken) {
    boolean start;
    boolean standby;
    synchronized (this) {
      waiting.add(woken);
      start = !watching;
      watching = true;
      standby = backoffMillis == BACKOFF_MILLIS_MAX;
    }
    Futures.onCompletion(woken, (value, failure) -> remove(woken));
    if (start && standby) {
      wakeAfter(JITTER.nextInt(STANDBY_MILLIS_MIN, STANDBY_MILLIS_MAX));
    } else if (start) {
      poll(shard, Position.newBuilder().setRevision(revision + 1).build());
    }
    return woken;
  }

  /** Records that a worker's {@code take} has ended, in whatever way. */
  public void left(boolean withItem) {
    boolean unwatched;
    CompletableFuture<Boolean> pending;
    synchronized (this) {
      backoffMillis = withItem ? 0 : backoffMillis;
      unwatched = !watching;
      pending = delay;
    }
    if (withItem) {
      pending.complete(true);
    }
    wake(unwatched ? 1 : 0);
  }

  /** Wakes up to {@code count} workers, those that have waited longest first. */
  void wake(int count) {
    int left = count;
    while (left > 0) {
      CompletableFuture<Boolean> next = removeFirst();
      if (next == null) {
        return;
      }
      left -= next.complete(true) ? 1 : 0;
    }
  }

  private synchronized @Nullable CompletableFuture<Boolean> removeFirst() {
    CompletableFuture<Boolean> first = waiting.isEmpty() ? null : waiting.iterator().next();
    waiting.remove(first);
    return first;
  }

  private synchronized void remove(CompletableFuture<Boolean> woken) {
    waiting.remove(woken);
  }

  private void poll(ShardHistory shard, Position from) {
    ReadChanges request =
        ReadChanges.newBuilder()
            .setKeys(keys)
            .setFrom(from)
            .setWaitMillis(POLL_MILLIS)
            .setMaxBytes(CatchUp.SMALL_PAGE_BYTES)
            .build();
    Futures.onCompletion(
        shard.changes(request),
        (page, failure) -> {
          if (failure != null) {
            endWatch(Integer.MAX_VALUE); // their next read fails too, unless this was transient
          } else if (mayFreeAnItem(page)) {
            wakeAfterBackoff();
          } else if (continuesWatch()) {
            poll(shard, page.getNext());
          }
        });
  }

  private static boolean mayFreeAnItem(ChangesResult page) {
    Set<ByteString> freed = new HashSet<>();
    ByteString deleted = ByteString.EMPTY; // done() deletes an item just before its mark
    for (var change : page.getChangesList()) {
      boolean isMark = Claim.isMark(change.getKey());
      ByteString item = isMark ? Claim.itemOf(change.getKey()) : change.getKey();
      if (isMark ? !change.hasAfter() && !item.equals(deleted) : change.hasAfter()) {
        freed.add(item);
      } else {
        freed.remove(item);
      }
      deleted = isMark || change.hasAfter() ? ByteString.EMPTY : item;
    }
    return page.getWithheld() || !freed.isEmpty();
  }

  private synchronized boolean continuesWatch() {
    watching = !waiting.isEmpty();
    return watching;
  }

  private void wakeAfterBackoff() {
    int millis = nextBackoffMillis();
    if (millis == 0) {
      endWatch(1);
    } else {
      wakeAfter(millis);
    }
  }

  private void wakeAfter(int millis) {
    CompletableFuture<Boolean> next =
        Timers.system().completeAfter(Duration.ofMillis(millis), new CompletableFuture<>(), true);
    synchronized (this) {
      delay = next;
    }
    Futures.onCompletion(next, (value, failure) -> endWatch(1));
  }

  /** Returns the delay of this wake-up, and assumes that it is in vain until an item is taken. */
  private synchronized int nextBackoffMillis() {
    int limit = backoffMillis;
    backoffMillis = Math.min(BACKOFF_MILLIS_MAX, Math.max(BACKOFF_MILLIS_MIN, 2 * limit));
    return limit == 0 ? 0 : JITTER.nextInt(limit);
  }

  private void endWatch(int workersToWake) {
    synchronized (this) {
      watching = false;
    }
    wake(workersToWake);
  }
}
