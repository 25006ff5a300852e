package io.capstan;

import io.capstan.client.Watches;
import io.capstan.internal.sdk.callback.Callbacks;
import io.capstan.internal.sdk.callback.WaitingThread;
import io.capstan.internal.sdk.recipe.ApplicationKeys;
import io.capstan.runtime.Ticker;
import io.capstan.v1.WatchPosition;
import io.capstan.watch.WatchPositions;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The undecoded changes that a watch has read ahead of its consumer. The cluster retains changes
 * only for a time, so reading continues while the consumer is busy, until the buffer is full.
 *
 * <p>Thread-safe, for one consumer. The network thread fills it, so no application code may run
 * under its lock.
 */
final class WatchBuffer implements Flow.Subscriber<Watches.Page> {
  static final long BYTES_MAX = 16 << 20;

  /** The approximate heap size of a change without its contents. */
  private static final int CHANGE_BYTES = 256;

  /** The approximate heap size of one shard's or node's position. */
  private static final int POSITION_BYTES = 128;

  private final String request;
  private final Callbacks callbacks;
  private final ApplicationKeys keys;
  private final CompletableFuture<Boolean> started = new CompletableFuture<>();
  private volatile Flow.@Nullable Subscription subscription;
  private volatile Runnable listener = () -> {};

  // Guarded by this.
  private final Deque<Page> pages = new ArrayDeque<>();
  private WatchPosition position = WatchPosition.getDefaultInstance();
  private int consumedOfFirstPage;
  private long bytes;
  private boolean scanning;
  private boolean closed;
  private @Nullable Throwable failure;

  /**
   * A page with changes. {@code next} includes the progress of the empty pages that followed it.
   */
  private record Page(Watches.Page read, WatchPosition next, long bytes) {}

  /** One change of a page, and the position before that page. */
  record Item(Watches.Page page, int index, WatchPosition before) {
    io.capstan.v1.Change change() {
      return page.changes().get(index);
    }

    /** Returns the position after the change, computed on demand and without retaining the page. */
    Supplier<WatchPosition> after() {
      WatchPosition start = before;
      WatchPosition next = page.next();
      io.capstan.v1.Change change = change();
      return index == page.changes().size() - 1
          ? () -> next
          : () -> WatchPositions.after(start, next, change);
    }
  }

  WatchBuffer(String request, Callbacks callbacks, ApplicationKeys keys) {
    this.keys = keys;
    this.request = request;
    this.callbacks = callbacks;
  }

  /** Subscribes, and blocks until the start position is fixed. */
  void start(Flow.Publisher<Watches.Page> publisher) {
    WaitingThread waiter = callbacks.waiting();
    publisher.subscribe(this);
    try {
      boolean unused = Call.of(request, started, waiter).await();
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  /** Sets a fast task that runs now, and whenever changes arrive or the watch ends. */
  void onEvent(Runnable task) {
    listener = task;
    task.run();
  }

  @Override
  public void onSubscribe(Flow.Subscription given) {
    subscription = given;
    given.request(1);
  }

  @Override
  public void onNext(Watches.Page read) {
    Watches.Page page = new Watches.Page(read.shard(), keys.select(read.changes()), read.next());
    boolean wasScanning = isScanning();
    if (add(page)) {
      Objects.requireNonNull(subscription).request(1);
    }
    started.complete(true);
    if (!page.changes().isEmpty() || wasScanning) {
      listener.run();
    }
  }

  /** Returns whether there is room for another page. An empty page only moves a position. */
  private synchronized boolean add(Watches.Page page) {
    if (closed) {
      return false;
    }
    if (!page.changes().isEmpty()) {
      pages.add(new Page(page, page.next(), sizeOf(page)));
      bytes += pages.getLast().bytes();
      notifyAll();
    } else if (pages.isEmpty()) {
      moveTo(page.next());
    } else {
      Page last = pages.removeLast();
      pages.add(new Page(last.read(), page.next(), last.bytes()));
    }
    return bytes < BYTES_MAX;
  }

  private synchronized void moveTo(WatchPosition next) {
    if (scanning) {
      notifyAll();
    }
    position = next;
    scanning = WatchPositions.isScanning(next);
  }

  /** Returns true until all rows of the initial scan are consumed. */
  synchronized boolean isScanning() {
    return scanning;
  }

  private static long sizeOf(Watches.Page page) {
    long sources =
        (long) page.next().getShardsCount()
            + page.next().getNodesCount()
            + page.next().getFeed().getCursorsCount();
    return sources * POSITION_BYTES
        + page.changes().stream().mapToLong(c -> CHANGE_BYTES + c.getSerializedSize()).sum();
  }

  @Override
  public void onError(Throwable thrown) {
    synchronized (this) {
      failure = thrown;
      notifyAll();
    }
    started.completeExceptionally(thrown);
    listener.run();
  }

  @Override
  public void onComplete() {
    close();
  }

  /**
   * Returns the next change without consuming it, or null if there is none. Throws the watch's
   * failure once the changes before it are consumed, or at once if the client is closed.
   */
  synchronized @Nullable Item peek() {
    if (closed) {
      return null;
    }
    if (callbacks.isClosed()) {
      throw Failures.of(
          io.capstan.error.CapstanException.of(
              io.capstan.error.Failure.CLIENT_CLOSED, "the client is closed"),
          request);
    }
    if (pages.isEmpty() && failure != null) {
      throw Failures.withCallerStack(Failures.translate(failure, request));
    }
    return pages.isEmpty()
        ? null
        : new Item(pages.getFirst().read(), consumedOfFirstPage, position);
  }

  /**
   * Blocks for up to {@code nanos}, until there is a change or the watch has ended.
   *
   * @param untilScanned whether the end of the initial scan also ends the wait
   */
  synchronized void await(long nanos, boolean untilScanned) {
    long start = Ticker.system().nanos();
    try {
      if (!closed && Thread.interrupted()) {
        throw new InterruptedException();
      }
      for (long left = nanos;
          left > 0 && !closed && failure == null && pages.isEmpty() && (scanning || !untilScanned);
          left = nanos - (Ticker.system().nanos() - start)) {
        TimeUnit.NANOSECONDS.timedWait(this, left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedRequestException(request + ": interrupted while waiting", e, null);
    }
  }

  /** Consumes the change that {@link #peek} returned, even if the buffer was closed since. */
  void advance() {
    if (consume()) {
      Objects.requireNonNull(subscription).request(1);
    }
  }

  /** Returns true if the buffer has just stopped being full. */
  private synchronized boolean consume() {
    if (++consumedOfFirstPage < pages.getFirst().read().changes().size()) {
      return false;
    }
    boolean wasFull = bytes >= BYTES_MAX;
    Page page = pages.remove();
    consumedOfFirstPage = 0;
    moveTo(page.next());
    bytes -= page.bytes();
    return wasFull && bytes < BYTES_MAX;
  }

  /** Returns the position before all changes that are not consumed. */
  synchronized Bookmark bookmark() {
    return new Bookmark(
        pages.isEmpty() ? position : pages.getFirst().read().after(consumedOfFirstPage, position));
  }

  synchronized boolean isClosed() {
    return closed;
  }

  void close() {
    synchronized (this) {
      closed = true;
      while (pages.size() > 1) { // the consumer may be using the first
        pages.removeLast();
      }
      notifyAll();
    }
    Objects.requireNonNull(subscription).cancel();
    listener.run();
  }

  @Override
  public String toString() {
    return request;
  }
}
