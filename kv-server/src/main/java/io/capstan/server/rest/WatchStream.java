package io.capstan.server.rest;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.http.BodyStream;
import io.capstan.server.security.Need;
import io.capstan.v1.Change;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/**
 * The event stream of one watch. A source is read again only after its page has been handed to the
 * connection, so a slow client holds at most one page per source. A page that does not fit into the
 * memory budget is dropped and read again later. Thread-safe.
 */
final class WatchStream implements BodyStream {
  private static final Duration HEARTBEAT = Duration.ofSeconds(10);
  private static final int RETRY_MILLIS = 250;

  /** The estimated size of an event, apart from its id, keys and values. */
  private static final int EVENT_BYTES = 200;

  private record Arrival(ChangeFeed.Source source, ChangeFeed.Page page, long reservedBytes) {}

  private final Call call;
  private final Need need;
  private final ChangeFeed feed;
  private final BulkWork work;
  private final Runnable onClose;
  private final long eventBytes;
  private final Queue<Arrival> arrivals = new ConcurrentLinkedQueue<>();
  private volatile CompletableFuture<Boolean> arrived = new CompletableFuture<>();
  private volatile boolean ended;

  // Used only by next() and its continuation, which never overlap.
  private boolean started;
  private long sendingBytes;
  private long lastEventNanos;

  WatchStream(Call call, Need need, ChangeFeed feed, BulkWork work, Runnable onClose) {
    this.call = call;
    this.need = need;
    this.feed = feed;
    this.work = work;
    this.onClose = onClose;
    this.eventBytes = EVENT_BYTES + 2L * feed.position().getSerializedSize();
  }

  @Override
  public CompletionStage<Optional<ByteString>> next() {
    call.request.memory().subtract(sendingBytes);
    sendingBytes = 0;
    if (ended) {
      return completedFuture(Optional.empty());
    }
    if (!started) {
      started = true;
      lastEventNanos = call.backend.ticker().nanos();
      feed.sources().forEach(this::poll);
      return completedFuture(Optional.of(Events.marker("ready", feed.position())));
    }
    return arrivalOrHeartbeat()
        .thenCompose(woken -> work.compute(call, this::chunk))
        .exceptionally(this::fail)
        .thenApply(Optional::of);
  }

  @Override
  public void close() {
    ended = true;
    arrivals.clear();
    arrived.cancel(false);
    onClose.run();
  }

  private CompletableFuture<Boolean> arrivalOrHeartbeat() {
    CompletableFuture<Boolean> signal = new CompletableFuture<>();
    arrived = signal; // Published before the queue is checked, so that no arrival is missed.
    return arrivals.isEmpty()
        ? signal.completeOnTimeout(false, nanosUntilHeartbeat(), TimeUnit.NANOSECONDS)
        : completedFuture(true);
  }

  private long nanosUntilHeartbeat() {
    return lastEventNanos + HEARTBEAT.toNanos() - call.backend.ticker().nanos();
  }

  /** Returns the next events, or no bytes if there is nothing to report yet. */
  private ByteString chunk() {
    call.backend.access().check(call.caller, need); // The user may have lost access since the read.
    ByteString events = ByteString.EMPTY;
    Arrival arrival = arrivals.poll();
    if (arrival != null) {
      sendingBytes = arrival.reservedBytes();
      events = arrival.page().consume().get();
      poll(arrival.source());
    }
    if (events.isEmpty() && nanosUntilHeartbeat() > 0) {
      return events;
    }
    lastEventNanos = call.backend.ticker().nanos();
    return events.isEmpty() ? Events.marker("progress", feed.position()) : events;
  }

  private ByteString fail(Throwable failure) {
    if (ended) {
      return ByteString.EMPTY;
    }
    ended = true;
    return Events.failure(failure);
  }

  private void poll(ChangeFeed.Source source) {
    if (!ended) {
      var unused =
          source
              .read()
              .thenAccept(page -> offer(source, page))
              .exceptionally(
                  failure -> {
                    readFailed(source, CapstanException.from(failure));
                    return null;
                  });
    }
  }

  private void readFailed(ChangeFeed.Source source, CapstanException cause) {
    if (cause.failure() == Failure.OVERLOADED) {
      pollLater(source);
    } else {
      offer(
          source,
          new ChangeFeed.Page(
              List.of(),
              () -> {
                throw cause;
              }));
    }
  }

  private void pollLater(ChangeFeed.Source source) {
    CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS, Runnable::run)
        .execute(() -> poll(source));
  }

  private void offer(ChangeFeed.Source source, ChangeFeed.Page page) {
    long bytes = 0;
    for (Change change : page.changes()) {
      bytes +=
          eventBytes
              + Json.encodedSize(change.getKey())
              + Json.encodedSize(change.getAfter().getValue());
    }
    if (call.request.memory().tryAdd(bytes)) {
      arrivals.add(new Arrival(source, page, bytes));
      arrived.complete(true);
    } else {
      pollLater(source);
    }
  }
}
