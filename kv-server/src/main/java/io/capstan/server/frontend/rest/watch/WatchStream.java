package io.capstan.server.frontend.rest.watch;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.server.coordinator.gateway.KeyspaceWatch;
import io.capstan.server.frontend.http.BodyStream;
import io.capstan.server.frontend.rest.call.BulkWork;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.watch.PageFetcher.Arrival;
import io.capstan.server.security.Need;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * The event stream of one watch. A reader is called again only after its page has been handed to
 * the connection, so a slow client holds at most one page per reader. Thread-safe.
 */
final class WatchStream implements BodyStream {
  private static final Duration HEARTBEAT = Duration.ofSeconds(10);

  private final Call call;
  private final Need need;
  private final KeyspaceWatch watch;
  private final BulkWork work;
  private final Runnable onClose;
  private final PageFetcher pages;
  private final Queue<Arrival> arrivals = new ConcurrentLinkedQueue<>();
  private volatile CompletableFuture<Boolean> arrived = new CompletableFuture<>();
  private volatile boolean ended;

  // Used only by next() and its continuation, which never overlap.
  private boolean started;
  private long sendingBytes;
  private long lastEventNanos;

  WatchStream(
      Call call, Need need, KeyspaceWatch watch, BulkWork work, long headroom, Runnable onClose) {
    this.call = call;
    this.need = need;
    this.watch = watch;
    this.work = work;
    this.onClose = onClose;
    this.pages =
        new PageFetcher(
            call.request,
            headroom,
            new PageEvents(watch, call.keyForm, call.backend),
            call.backend.timers(),
            this::offer);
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
      pages.startNewReaders();
      return completedFuture(Optional.of(Events.ready(watch.position())));
    }
    return arrivalOrHeartbeat()
        .thenCompose(woken -> work.compute(call, this::chunk))
        .exceptionally(this::fail)
        .thenApply(Optional::of);
  }

  @Override
  public boolean isEndless() {
    return true;
  }

  @Override
  public void close() {
    ended = true;
    pages.stop();
    watch.close();
    arrivals.clear();
    arrived.cancel(false);
    onClose.run();
  }

  private CompletableFuture<Boolean> arrivalOrHeartbeat() {
    CompletableFuture<Boolean> signal = new CompletableFuture<>();
    arrived = signal; // Published before the queue is checked, so that no arrival is missed.
    return arrivals.isEmpty()
        ? call.backend
            .timers()
            .completeAfter(Duration.ofNanos(nanosUntilHeartbeat()), signal, false)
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
      events = arrival.consume().get();
      pages.fetch(arrival.reader());
    }
    if (events.isEmpty() && nanosUntilHeartbeat() > 0) {
      return events;
    }
    lastEventNanos = call.backend.ticker().nanos();
    return events.isEmpty() ? Events.marker("progress", watch.position()) : events;
  }

  private ByteString fail(Throwable failure) {
    if (ended) {
      return ByteString.EMPTY;
    }
    ended = true;
    return Events.failure(failure);
  }

  private void offer(Arrival arrival) {
    arrivals.add(arrival);
    arrived.complete(true);
  }
}
