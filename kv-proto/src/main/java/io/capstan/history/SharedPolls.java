package io.capstan.history;

import io.capstan.limits.Limits;
import io.capstan.runtime.Futures;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.Position;
import io.capstan.v1.ReadChanges;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The long polls of many watches, coalesced so that identical watches share them. Thread-safe. */
public final class SharedPolls {
  /** Half of a node's default per-client limit, leaving the rest for other requests. */
  private static final int WAITING_MAX = 2_048;

  private static final long PAUSE_MILLIS = 500;
  private static final Comparator<Position> ORDER =
      Comparator.comparingLong(Position::getRevision).thenComparingInt(Position::getChange);

  private final LongFunction<CompletionStage<?>> pause;
  private final AtomicInteger waiting = new AtomicInteger();
  private final RecentChanges<Asked> recent = new RecentChanges<>();

  // Guarded by this. Keyed by watch, then by start position.
  private final Map<Asked, NavigableMap<Position, Shared>> inFlight = new HashMap<>();

  /**
   * A request for changes.
   *
   * @param scope a value that is equal for requests with the same keyspace, consistency level and
   *     user
   */
  public record Asked(Object scope, ReadChanges request) {
    /** Returns this request without its start position. The result identifies the watch. */
    public Asked fromAnywhere() {
      return new Asked(scope, request.toBuilder().clearFrom().build());
    }
  }

  private record Shared(CompletableFuture<ChangesResult> page, AtomicBoolean joined) {}

  /** Creates the polls. {@code pause} returns a stage that completes after so many milliseconds. */
  public SharedPolls(LongFunction<CompletionStage<?>> pause) {
    this.pause = pause;
  }

  /**
   * Returns the next page of a watch from the cache, from an identical watch's request in flight,
   * or from a new request.
   *
   * @param watch the result of {@link Asked#fromAnywhere}
   */
  public CompletionStage<ChangesResult> next(
      Asked watch, Position from, Supplier<CompletionStage<ChangesResult>> read) {
    ChangesResult cached = recent.from(watch, from);
    if (cached != null) {
      return CompletableFuture.completedFuture(cached);
    }
    Map.Entry<Position, Shared> before = joinNearest(watch, from);
    if (before == null) {
      return read.get();
    }
    CompletionStage<ChangesResult> sharedPage = before.getValue().page().minimalCompletionStage();
    // Ignore the other request's failure: its earlier start may be compacted while this one is not.
    return before.getKey().equals(from)
        ? sharedPage
        : sharedPage
            .handle((page, failure) -> Optional.ofNullable(recent.from(watch, from)))
            .thenCompose(
                page ->
                    page.isPresent() ? CompletableFuture.completedFuture(page.get()) : read.get());
  }

  /**
   * Called when a watch starts. Drops its cached pages, which may predate a recovery, unless an
   * identical watch is running.
   */
  public synchronized void begins(Asked watch) {
    if (!inFlight.containsKey(watch)) {
      recent.forget(watch);
    }
  }

  /** Joins the request in flight whose page likely extends past {@code from}, or returns null. */
  private synchronized Map.@Nullable Entry<Position, Shared> joinNearest(
      Asked watch, Position from) {
    NavigableMap<Position, Shared> byPosition = inFlight.get(watch);
    Map.Entry<Position, Shared> before = byPosition == null ? null : byPosition.floorEntry(from);
    if (before == null
        || from.getRevision() - before.getKey().getRevision() >= Limits.SCAN_ROWS_MAX) {
      return null;
    }
    before.getValue().joined().set(true);
    return before;
  }

  /** Reads a page of changes. Identical long polls share one request. */
  public CompletionStage<ChangesResult> changes(
      Asked watchRequest, Function<ReadChanges, CompletionStage<ChangesResult>> send) {
    ReadChanges request = watchRequest.request();
    if (!request.hasFrom() || request.getWaitMillis() == 0) {
      return send.apply(request); // not shareable: the response depends on the time of the request
    }
    Asked watch = watchRequest.fromAnywhere();
    Shared own = new Shared(new CompletableFuture<>(), new AtomicBoolean());
    Shared earlier = begin(watch, request.getFrom(), own);
    if (earlier != null) {
      earlier.joined().set(true);
      return earlier.page().minimalCompletionStage();
    }
    Futures.onCompletion(
        waitFor(request, send),
        (found, failure) -> {
          end(watch, request.getFrom(), own, found);
          if (failure == null) {
            own.page().complete(found);
          } else {
            own.page().completeExceptionally(failure);
          }
        });
    return own.page().minimalCompletionStage();
  }

  private synchronized @Nullable Shared begin(Asked watch, Position from, Shared request) {
    return inFlight.computeIfAbsent(watch, any -> new TreeMap<>(ORDER)).putIfAbsent(from, request);
  }

  private synchronized void end(
      Asked watch, Position from, Shared request, @Nullable ChangesResult page) {
    if (page != null && (request.joined().get() || recent.has(watch))) {
      recent.add(watch, from, page);
    }
    inFlight.computeIfPresent(
        watch,
        (any, byPosition) -> {
          byPosition.remove(from);
          return byPosition.isEmpty() ? null : byPosition;
        });
  }

  /** Sends a long poll or, if too many are in flight, a plain read that pauses if it is empty. */
  private CompletionStage<ChangesResult> waitFor(
      ReadChanges request, Function<ReadChanges, CompletionStage<ChangesResult>> send) {
    if (waiting.incrementAndGet() <= WAITING_MAX) {
      return send.apply(request).whenComplete((page, failure) -> waiting.decrementAndGet());
    }
    waiting.decrementAndGet();
    return send.apply(request.toBuilder().clearWaitMillis().build())
        .thenCompose(
            page ->
                page.getChangesCount() > 0 || page.getNext().getRevision() <= page.getRevision()
                    ? CompletableFuture.completedFuture(page)
                    : pause.apply(PAUSE_MILLIS).thenApply(elapsed -> page));
  }
}
