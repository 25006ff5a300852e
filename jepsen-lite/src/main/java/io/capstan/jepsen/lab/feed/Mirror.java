package io.capstan.jepsen.lab.feed;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.ScanRange;
import io.capstan.client.Watches;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.feed.Delivery;
import io.capstan.jepsen.cluster.Retried;
import io.capstan.runtime.Poll;
import io.capstan.v1.Change;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.KeyRange;
import io.capstan.v1.WatchPosition;
import io.capstan.watch.FeedBookmarks;
import io.capstan.watch.WatchPositions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/**
 * A watch of a whole keyspace that records its events, and can restart from its bookmark.
 * Thread-safe.
 */
public final class Mirror implements AutoCloseable {
  private static final KeyRange ALL = KeyRange.getDefaultInstance();
  private static final Duration CATCH_UP_MAX = Duration.ofSeconds(45);

  private final Watches watches;

  // Guarded by this.
  private final List<Delivery> events = new ArrayList<>();
  private WatchPosition bookmark;
  private @Nullable Reader reader;
  private @Nullable Throwable failure;

  /** Creates a mirror that reads nothing until it is resumed. */
  public Mirror(Watches watches, WatchPosition from) {
    this.watches = watches;
    this.bookmark = from;
  }

  /** Returns the bookmark after all changes so far. */
  public static WatchPosition now(Keyspace rows) {
    return Retried.get(
        "the feed has a bookmark",
        () -> rows.async().watches().now(ALL).toCompletableFuture().join());
  }

  /** Returns a bookmark from which the existing rows are read, and then their changes. */
  public static WatchPosition beforeScan(Keyspace rows) {
    return Retried.get(
        "the feed has a bookmark",
        () -> rows.async().watches().scan(ALL).toCompletableFuture().join());
  }

  /** Reads all rows without using the feed. */
  public static Map<String, String> scan(Keyspace rows) {
    return Retried.get(
        "a scan succeeds",
        () -> {
          Map<String, String> found = new HashMap<>();
          rows.with(RequestOptions.DEFAULT.withLevel(Level.STRONG))
              .scan(ScanRange.all())
              .forEachRemaining(row ->
                  found.put(new String(row.key(), UTF_8), new String(row.value(), ISO_8859_1)));
          return found;
        });
  }

  /** Starts a watch from the bookmark's text form, unless one is running. */
  public void resume() {
    resumeFor(Integer.MAX_VALUE);
  }

  /** Like {@link #resume}, but the new watch ends after this many events, even within a page. */
  synchronized void resumeFor(int count) {
    if (reader == null && failure == null) {
      WatchPosition from = WatchPositions.parse(WatchPositions.format(bookmark)).orElseThrow();
      reader = new Reader(count);
      watches
          .watch(ALL, () -> CompletableFuture.completedFuture(from), Runnable::run)
          .subscribe(reader);
    }
  }

  synchronized boolean isScanning() {
    return FeedBookmarks.isScanning(bookmark.getFeed());
  }

  public synchronized List<Delivery> events() {
    return List.copyOf(events);
  }

  /** Reads up to a bookmark. Returns INVALID if a watch has failed or is stuck. */
  public Verdict catchUp(WatchPosition end) {
    boolean ended =
        Poll.system()
            .until(
                CATCH_UP_MAX,
                () -> {
                  resume();
                  return failure().isPresent() || hasReached(end.getFeed());
                });
    return failure()
        .map(cause -> "the watch failed: " + cause)
        .or(() ->
            ended
                ? Optional.empty()
                : Optional.of(
                    "the watch did not catch up within " + CATCH_UP_MAX.toSeconds() + " s"))
        .map(problem -> new Verdict(Verdict.Kind.INVALID, problem))
        .orElse(new Verdict(Verdict.Kind.VALID, events().size() + " events"));
  }

  private synchronized Optional<Throwable> failure() {
    return Optional.ofNullable(failure);
  }

  private synchronized boolean hasReached(FeedBookmark end) {
    return !isScanning()
        && end.getCursorsList().stream()
            .allMatch(target ->
                FeedBookmarks.within(bookmark.getFeed(), FeedBookmarks.slices(target))
                    .getCursorsList()
                    .stream()
                    .allMatch(cursor -> cursor.getPosition() >= target.getPosition()));
  }

  /** Ends the current watch, and keeps the bookmark. */
  @Override
  public synchronized void close() {
    if (reader != null && reader.subscription != null) {
      reader.subscription.cancel();
    }
    reader = null;
  }

  private static Delivery delivery(Change change) {
    FeedEvent event = change.getEvent();
    return new Delivery(
        event.getPosition(),
        Delivery.Cause.valueOf(event.getCause().name().substring("CAUSE_".length())),
        change.getKey().toStringUtf8(),
        change.hasAfter() ? change.getAfter().getValue().toString(ISO_8859_1) : null,
        change.hasAfter() && event.getExpiresAtMillis() != 0,
        HexFormat.of().formatHex(change.getVersion().toByteArray()),
        HexFormat.of().formatHex(event.getTransaction().getId().toByteArray()));
  }

  private final class Reader implements Flow.Subscriber<Watches.Page> {
    private int remaining;
    private boolean started;
    private Flow.@Nullable Subscription subscription;

    Reader(int count) {
      this.remaining = count;
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      this.subscription = subscription;
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(Watches.Page page) {
      synchronized (Mirror.this) {
        if (reader != this) {
          return;
        }
        started = true;
        int taken = Math.min(remaining, page.changes().size());
        page.changes().subList(0, taken).forEach(change -> events.add(delivery(change)));
        bookmark = page.after(taken, bookmark);
        remaining -= taken;
        if (remaining == 0) {
          close();
        }
      }
    }

    /** Tolerates only an unreachable cluster at the start. A running watch must survive faults. */
    @Override
    public void onError(Throwable cause) {
      synchronized (Mirror.this) {
        if (reader == this) {
          reader = null;
          failure = started || !CapstanException.from(cause).failure().mayPass() ? cause : null;
        }
      }
    }

    @Override
    public void onComplete() {
      onError(new IllegalStateException("the watch ended without being canceled"));
    }
  }
}
