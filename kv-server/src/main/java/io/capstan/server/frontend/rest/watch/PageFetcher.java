package io.capstan.server.frontend.rest.watch;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import io.capstan.server.frontend.http.BodyReservation;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.server.frontend.rest.call.KeyForm;
import io.capstan.v1.Change;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The reader of a watch's pages within the memory budget. An idle watch reserves nothing, and its
 * long polls return only small pages. A larger page is read only after its memory has been
 * reserved. Thread-safe.
 */
final class PageFetcher {
  private static final int SMALL_PAGE_BYTES = 16 << 10;

  /** The size of a full page whose last change has the largest value. */
  private static final long LARGE_PAGE_BYTES = 3L * Limits.SCAN_BYTES_MAX;

  /** The estimated size of an event, apart from its id, keys and values. */
  private static final int EVENT_BYTES = 200;

  private static final Duration RETRY_PAUSE = Duration.ofMillis(100);

  /** A page, and the bytes that its consumer must release after sending it. */
  record Arrival(ChangeFeed.Source source, ChangeFeed.Page page, long reservedBytes) {}

  private final BodyReservation memory;
  private final long headroom;
  private final KeyForm keyForm;
  private final Timers timers;
  private final Consumer<Arrival> arrivals;
  private volatile boolean stopped;

  /** Creates a fetcher that leaves {@code headroom} bytes of the budget to other requests. */
  PageFetcher(
      BodyReservation memory,
      long headroom,
      KeyForm keyForm,
      Timers timers,
      Consumer<Arrival> arrivals) {
    this.memory = memory;
    this.headroom = headroom;
    this.keyForm = keyForm;
    this.timers = timers;
    this.arrivals = arrivals;
  }

  /** Fetches one page. A failure arrives as a page that throws when it is consumed. */
  void fetch(ChangeFeed.Source source) {
    fetch(source, 0);
  }

  private void fetch(ChangeFeed.Source source, long bytes) {
    if (stopped) {
      return;
    }
    if (!memory.tryAdd(bytes, headroom)) {
      fetchLater(source, bytes);
      return;
    }
    var read =
        CompletableFuture.completedFuture(bytes == 0 ? SMALL_PAGE_BYTES : 0)
            .thenCompose(source::read);
    Futures.onCompletion(
        read,
        (page, failure) -> {
          if (failure != null) {
            memory.subtract(bytes);
            failed(source, CapstanException.from(failure));
            return;
          }
          try {
            arrived(source, page, bytes);
          } catch (RuntimeException bug) {
            failed(source, CapstanException.from(bug));
            throw bug;
          }
        });
  }

  void stop() {
    stopped = true;
  }

  private void fetchLater(ChangeFeed.Source source, long bytes) {
    timers.schedule(RETRY_PAUSE, () -> fetch(source, bytes));
  }

  private void arrived(ChangeFeed.Source source, ChangeFeed.Page page, long reserved) {
    long needed =
        page.changes().stream().mapToLong(change -> page.extraBytes() + encodedSize(change)).sum();
    if (!page.withheld() && memory.tryAdd(Math.max(0, needed - reserved), headroom)) {
      memory.subtract(Math.max(0, reserved - needed));
      arrivals.accept(new Arrival(source, page, needed));
    } else {
      memory.subtract(reserved);
      fetch(source, Math.max(LARGE_PAGE_BYTES, needed));
    }
  }

  private long encodedSize(Change change) {
    return EVENT_BYTES
        + keyForm.encodedSize(change.getKey())
        + Json.encodedSize(change.getAfter().getValue());
  }

  private void failed(ChangeFeed.Source source, CapstanException cause) {
    if (cause.failure() == Failure.OVERLOADED) {
      fetchLater(source, 0);
      return;
    }
    Supplier<ByteString> rethrow =
        () -> {
          throw cause;
        };
    arrivals.accept(new Arrival(source, new ChangeFeed.Page(List.of(), false, 0, rethrow), 0));
  }
}
