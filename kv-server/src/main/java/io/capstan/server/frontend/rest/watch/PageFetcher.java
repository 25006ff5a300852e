package io.capstan.server.frontend.rest.watch;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import io.capstan.server.coordinator.gateway.KeyspaceWatch.Page;
import io.capstan.server.coordinator.gateway.KeyspaceWatch.Reader;
import io.capstan.server.frontend.http.BodyReservation;
import io.capstan.server.frontend.http.WebRequest;
import io.capstan.server.observability.metrics.ClientRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The fetcher of a watch's pages within the memory budget. An idle watch reserves nothing, and its
 * long polls return only small pages. A larger page is read only after its memory has been
 * reserved. Thread-safe.
 */
final class PageFetcher {
  private static final int SMALL_PAGE_BYTES = 16 << 10;

  /** The size of a full page whose last change has the largest value. */
  private static final long LARGE_PAGE_BYTES = 3L * Limits.SCAN_BYTES_MAX;

  private static final Duration RETRY_PAUSE = Duration.ofMillis(100);

  /**
   * A page that has arrived.
   *
   * @param consume advances the watch and returns the page's events
   * @param reservedBytes the bytes that the consumer must release after sending the events
   */
  record Arrival(Reader reader, Supplier<ByteString> consume, long reservedBytes) {}

  private final BodyReservation memory;
  private final ClientRequest counted;
  private final long headroom;
  private final PageEvents events;
  private final Timers timers;
  private final Consumer<Arrival> arrivals;
  private volatile boolean stopped;

  /** Creates a fetcher that leaves {@code headroom} bytes of the budget to other requests. */
  PageFetcher(
      WebRequest request,
      long headroom,
      PageEvents events,
      Timers timers,
      Consumer<Arrival> arrivals) {
    this.memory = request.memory();
    this.counted = request.counted();
    this.headroom = headroom;
    this.events = events;
    this.timers = timers;
    this.arrivals = arrivals;
  }

  /** Fetches the first page of each reader that the watch has gained. */
  void startNewReaders() {
    events.watch().newReaders().forEach(this::fetch);
  }

  /** Fetches one page. A failure arrives as a page that throws when it is consumed. */
  void fetch(Reader reader) {
    fetch(reader, 0);
  }

  private void fetch(Reader reader, long bytes) {
    if (stopped) {
      return;
    }
    if (!memory.tryAdd(bytes, headroom)) {
      counted.pausedForMemory();
      fetchLater(reader, bytes);
      return;
    }
    var read =
        CompletableFuture.completedFuture(bytes == 0 ? SMALL_PAGE_BYTES : 0)
            .thenCompose(reader::read);
    Futures.onCompletion(
        read,
        (page, failure) -> {
          if (failure != null) {
            memory.subtract(bytes);
            failed(reader, CapstanException.from(failure));
            return;
          }
          try {
            arrived(reader, page, bytes);
          } catch (RuntimeException bug) {
            failed(reader, CapstanException.from(bug));
            throw bug;
          }
        });
  }

  void stop() {
    stopped = true;
  }

  private void fetchLater(Reader reader, long bytes) {
    timers.schedule(RETRY_PAUSE, () -> fetch(reader, bytes));
  }

  private void arrived(Reader reader, Page page, long reserved) {
    startNewReaders();
    long needed = events.size(page);
    if (!page.isWithheld() && memory.tryAdd(Math.max(0, needed - reserved), headroom)) {
      memory.subtract(Math.max(0, reserved - needed));
      arrivals.accept(new Arrival(reader, () -> events.consume(page), needed));
    } else {
      memory.subtract(reserved);
      fetch(reader, Math.max(LARGE_PAGE_BYTES, needed));
    }
  }

  private void failed(Reader reader, CapstanException cause) {
    if (cause.failure() == Failure.OVERLOADED) {
      fetchLater(reader, 0);
      return;
    }
    Supplier<ByteString> rethrow =
        () -> {
          throw cause;
        };
    arrivals.accept(new Arrival(reader, rethrow, 0));
  }
}
