package io.capstan.server.eventual.hints;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Sweeper;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.replica.CountedReplica;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.StoreUnreadableException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The delivery side of hinted handoff. It sends hints as soon as their target is reachable, one
 * page at a time per node, so that a returning node is not flooded. Expired hints are deleted
 * instead of sent. Thread-safe.
 */
public final class HintDelivery implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HintDelivery.class);
  private static final int PAGE_ROWS = 512;

  // A page takes a round trip. A distant one leaves two thirds of its link to new writes.
  private static final int DISTANT_PAGE_ROWS = 2048;
  private static final long DISTANT_PAGE_BYTES = 4 << 20;

  private static final long INTERVAL_MILLIS = 200;

  /** The interval of the check for hints that reappear when a failed store is reopened. */
  private static final long RECHECK_SECONDS = 5;

  private final HintStore hints;
  private final Function<String, Optional<Replica>> replicas;
  private final Executor background;
  private final Set<String> busy = ConcurrentHashMap.newKeySet();
  // Nodes whose hints failed to read, with no successful read since. Suppresses repeated warnings,
  // because corruption may extend beyond the discarded hints.
  private final Set<String> warned = ConcurrentHashMap.newKeySet();
  // The position at which each node's delivery resumes.
  private final Map<String, byte[]> positions = new ConcurrentHashMap<>();
  private final Set<String> streaming = ConcurrentHashMap.newKeySet();
  private final HintExpiry expiry;
  private final Sweeper rounds;
  private final ScheduledFuture<?> rechecks;
  private volatile boolean closed;

  /**
   * Starts delivering hints.
   *
   * @param clockMillis the wall clock against which hints expire
   */
  public HintDelivery(
      HintStore hints,
      Function<String, Optional<Replica>> replicas,
      LongSupplier clockMillis,
      Executor background,
      ScheduledExecutorService timers) {
    this.hints = hints;
    this.replicas = replicas;
    this.background = background;
    this.expiry = new HintExpiry(hints, clockMillis, background);
    this.rounds =
        new Sweeper(
            timers, INTERVAL_MILLIS, () -> !closed && !hints.pending().isEmpty(), this::round);
    this.rechecks =
        timers.scheduleWithFixedDelay(
            rounds::soon, RECHECK_SECONDS, RECHECK_SECONDS, TimeUnit.SECONDS);
    hints.onStored(rounds::soon);
    rounds.soon();
  }

  /** Returns true while a target accepts one page of hints after another. */
  public boolean isStreaming(String target) {
    return streaming.contains(target) && busy.contains(target);
  }

  private void round() {
    if (closed || !hints.isHealthy()) {
      return;
    }
    Map<String, Long> pending = hints.pending();
    pending.forEach(expiry::sweepIfDue);
    for (String node : pending.keySet()) {
      replicas
          .apply(node)
          .filter(Replica::isReachable)
          .filter(replica -> busy.add(node))
          .ifPresent(replica -> background.execute(() -> deliver(node, replica)));
    }
  }

  private void deliver(String node, Replica replica) {
    try {
      byte[] from = positions.getOrDefault(node, HintStore.START);
      HintStore.Page page =
          replica.isDistant()
              ? hints.page(node, from, DISTANT_PAGE_ROWS, DISTANT_PAGE_BYTES)
              : hints.page(node, from, PAGE_ROWS);
      warned.remove(node);
      CompletableFuture<?>[] all =
          page.hints().stream()
              .map(hint -> deliver(node, replica, hint))
              .toArray(CompletableFuture[]::new);
      Futures.onCompletion(
          CompletableFuture.allOf(all), (done, failure) -> next(node, replica, page, failure));
    } catch (CorruptRowException | StoreUnreadableException e) {
      discardUnreadable(node, e);
    } catch (RuntimeException e) {
      if (warned.add(node)) {
        LOG.warn("Cannot read the hints for {}; will retry", node, e);
      }
      busy.remove(node);
    }
  }

  /** Discards a node's hints, because a retry could not get past the corruption. */
  private void discardUnreadable(String node, RuntimeException corruption) {
    Futures.onCompletion(
        hints.discard(node),
        (done, failure) -> {
          if (failure == null && warned.add(node)) {
            LOG.warn(
                "Discarded the unreadable hints for {}; anti-entropy will deliver those rows",
                node,
                corruption);
          }
          busy.remove(node);
        });
  }

  private CompletableFuture<?> deliver(String node, Replica replica, HintStore.Hint hint) {
    if (expiry.isExpired(hint)) {
      return hints.expired(node, hint).toCompletableFuture();
    }
    if (!replica.hasRoomFor(hint.row())) {
      return retryLater(node).toCompletableFuture();
    }
    return replica
        .store(hint.key(), hint.row())
        .handle((stored, failure) -> failure == null || isObsolete(failure))
        .thenCompose(over -> over ? hints.delivered(node, hint) : retryLater(node))
        .toCompletableFuture();
  }

  /**
   * Returns true if a hint can be deleted despite the failure: its keyspace was dropped, its slice
   * has moved off the node, it is older than the purge time, or the node stored it without counting
   * toward quorums.
   */
  public static boolean isObsolete(Throwable failure) {
    Failure refusal = CapstanException.from(failure).failure();
    return refusal == Failure.KEYSPACE_GONE
        || refusal == Failure.NOT_A_REPLICA
        || refusal == Failure.STAMP_TOO_OLD
        || CountedReplica.isStoredUncounted(failure);
  }

  private static CompletionStage<Void> retryLater(String node) {
    return CompletableFuture.failedFuture(
        CapstanException.of(Failure.UNAVAILABLE, node + " did not accept a hint"));
  }

  private void next(
      String node, Replica replica, HintStore.Page page, @Nullable Throwable failure) {
    // A region can refuse some slices and accept others. The next pass retries this page.
    if (failure == null || replica.isDistant()) {
      positions.put(node, page.next());
    }
    if (failure == null && !page.isLast()) {
      streaming.add(node);
      background.execute(() -> deliver(node, replica));
    } else {
      streaming.remove(node);
      busy.remove(node);
    }
  }

  @Override
  public void close() {
    closed = true;
    rechecks.cancel(false);
  }
}
