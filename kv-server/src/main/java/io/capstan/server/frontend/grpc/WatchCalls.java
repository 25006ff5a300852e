package io.capstan.server.frontend.grpc;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.limits.Limits;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.coordinator.gateway.Gateway;
import io.capstan.server.coordinator.gateway.KeyspaceWatch;
import io.capstan.server.coordinator.gateway.KeyspaceWatch.EventualOptions;
import io.capstan.server.coordinator.gateway.KeyspaceWatch.Page;
import io.capstan.server.coordinator.gateway.KeyspaceWatch.Reader;
import io.capstan.server.observability.metrics.CallOutcomes;
import io.capstan.server.observability.metrics.ClientRequest;
import io.capstan.server.security.Caller;
import io.capstan.server.transport.budget.StreamMemory;
import io.capstan.v1.Change;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.WatchPosition;
import io.capstan.v1.WatchRequest;
import io.capstan.v1.WatchResponse;
import io.capstan.watch.WatchPositions;
import io.grpc.stub.ServerCallStreamObserver;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The calls of {@code KeyValue.Watch} on one node. Thread-safe. */
final class WatchCalls {
  /** The limit on the sum of all watches' readers, each of which needs about 1 KiB of heap. */
  private static final int READERS_MAX = 32_768;

  /**
   * The limit on watches of EVENTUAL keyspaces, which share neither their polls nor their pages.
   */
  private static final int EVENTUAL_MAX = 256;

  /** The memory with which those watches together suppress duplicates. */
  private static final long REMEMBERED_BYTES = 16 << 20;

  private static final int SMALL_PAGE_BYTES = 16 << 10;

  /** The size of a full page whose last change has the largest value. */
  private static final int LARGE_PAGE_BYTES = Limits.SCAN_BYTES_MAX + Limits.VALUE_BYTES_MAX;

  /** The longest wait for memory between attempts. One change can wake every watch at once. */
  private static final int PAUSE_MILLIS_MAX = 200;

  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Duration HEARTBEAT = Duration.ofSeconds(9);

  private final Gateway gateway;
  private final Executor workers;
  private final Ticker ticker;
  private final Set<OpenCall> calls = ConcurrentHashMap.newKeySet();
  private final AtomicInteger readersOfNode = new AtomicInteger();
  private final AtomicInteger eventualCalls = new AtomicInteger();
  private final RandomGenerator jitter = Randoms.system();

  /** Names no region, because the request has none and a node never assumes its own. */
  private final EventualOptions options =
      new EventualOptions("", () -> REMEMBERED_BYTES / Math.max(1, eventualCalls.get()));

  private volatile boolean stopping;

  WatchCalls(Gateway gateway, Executor workers, Ticker ticker) {
    this.gateway = gateway;
    this.workers = workers;
    this.ticker = ticker;
  }

  void serve(WatchRequest request, ServerCallStreamObserver<WatchResponse> answers) {
    OpenCall call = new OpenCall(answers);
    call.counted.describe(
        Operation.KindCase.READ_CHANGES,
        OperationHeader.newBuilder().setKeyspace(request.getKeyspace()).build());
    answers.setOnCancelHandler(call::close);
    answers.setOnReadyHandler(() -> call.then(completedFuture(true), ready -> {}));
    calls.add(call);
    if (stopping) {
      endAll();
    }
    call.then(gateway.watch(Caller.current(), request, TIMEOUT, options), call::opened);
  }

  /** Ends all watches, for a graceful shutdown. */
  void endAll() {
    stopping = true;
    var cause =
        CapstanException.of(
            Failure.UNAVAILABLE, "this node is stopping; resume the watch at another");
    calls.forEach(call -> call.fail(cause));
  }

  private static CapstanException overloaded() {
    return CapstanException.of(
        Failure.OVERLOADED, "this node serves too many watches; try another node");
  }

  /**
   * One stream. It reads only while its client accepts data, so a stalled client holds at most a
   * small page per reader and one large page. A small page for which the node has no memory is read
   * again later, and a large one waits before it is read. Guarded by its own monitor.
   */
  private final class OpenCall {
    private final ServerCallStreamObserver<WatchResponse> answers;
    private final ClientRequest counted = CallOutcomes.current();
    private final StreamMemory memory = StreamMemory.current();
    private final Queue<Reader> unread = new ArrayDeque<>();
    private final Queue<Reader> withheld = new ArrayDeque<>();
    private @Nullable KeyspaceWatch watch;
    private int readers;
    private boolean awaitingLargePage;
    private boolean scanning;
    private long sentNanos;

    OpenCall(ServerCallStreamObserver<WatchResponse> answers) {
      this.answers = answers;
    }

    private void opened(KeyspaceWatch opened) {
      watch = opened;
      int eventual = opened.isEventual() ? eventualCalls.incrementAndGet() : 0;
      if (addReaders(opened) > READERS_MAX || eventual > EVENTUAL_MAX) {
        throw overloaded();
      }
      send(WatchResponse.newBuilder(), opened.position());
    }

    /** Queues the watch's new readers, and returns the node's total. */
    private int addReaders(KeyspaceWatch open) {
      List<Reader> added = open.newReaders();
      unread.addAll(added);
      readers += added.size();
      return readersOfNode.addAndGet(added.size());
    }

    private void read() {
      if (watch != null) {
        addReaders(watch);
      }
      while (!unread.isEmpty()) {
        Reader reader = unread.remove();
        then(reader.read(SMALL_PAGE_BYTES), page -> smallPageArrived(reader, page));
      }
      if (!awaitingLargePage && !withheld.isEmpty()) {
        readLargePage();
      }
    }

    private void smallPageArrived(Reader reader, Page page) {
      long bytes = page.changes().stream().mapToLong(Change::getSerializedSize).sum();
      boolean tiny = bytes < StreamMemory.COVERED_BYTES;
      if (bytes == 0 || (tiny && answers.isReady()) || memory.canQueueWithHeadroom(bytes)) {
        arrived(reader, page);
      } else if (tiny) {
        unread.add(reader); // It needs no memory once the stream is ready.
      } else {
        readAgainWithRoom(reader, bytes);
      }
    }

    /** Waits without the page, whose memory nothing would count. */
    private void readAgainWithRoom(Reader reader, long bytes) {
      afterPauseForMemory(() -> {
        if (memory.canQueueWithHeadroom(bytes)) {
          unread.add(reader);
        } else {
          readAgainWithRoom(reader, bytes);
        }
      });
    }

    /**
     * Runs a step after a random pause. Sends a heartbeat first if one is due, because no page
     * arrives while all readers wait.
     */
    private void afterPauseForMemory(Runnable step) {
      counted.pausedForMemory();
      if (isHeartbeatDue() && answers.isReady()) {
        send(WatchResponse.newBuilder(), requireNonNull(watch).position());
      }
      Duration pause = Duration.ofMillis(jitter.nextInt(PAUSE_MILLIS_MAX));
      then(Timers.system().delay(pause), elapsed -> step.run());
    }

    private void readLargePage() {
      awaitingLargePage = true;
      if (!memory.canQueueWithHeadroom(LARGE_PAGE_BYTES)) {
        afterPauseForMemory(() -> awaitingLargePage = false);
        return;
      }
      memory.setBacklog(LARGE_PAGE_BYTES);
      Reader reader = withheld.remove();
      then(
          reader.read(0),
          page -> {
            arrived(reader, page);
            memory.setBacklog(0); // The transport now counts what it has not sent.
            awaitingLargePage = false;
          });
    }

    private void arrived(Reader reader, Page page) {
      if (page.isWithheld()) {
        withheld.add(reader);
        return;
      }
      KeyspaceWatch open = requireNonNull(watch);
      List<Change> changes = page.consume();
      unread.add(reader);
      if (!changes.isEmpty()
          || scanning != WatchPositions.isScanning(open.position())
          || isHeartbeatDue()) {
        send(
            WatchResponse.newBuilder().addAllChanges(changes).setShard(page.shard()),
            open.position());
      }
    }

    private boolean isHeartbeatDue() {
      return ticker.nanos() - sentNanos >= HEARTBEAT.toNanos();
    }

    private void send(WatchResponse.Builder response, WatchPosition position) {
      scanning = WatchPositions.isScanning(position);
      sentNanos = ticker.nanos();
      answers.onNext(
          response.setBookmark(WatchPositions.format(position)).setScanning(scanning).build());
    }

    /** Runs a step on a worker, and then the reads that the client has room for. */
    private <T extends @Nullable Object> void then(CompletionStage<T> stage, Consumer<T> step) {
      Futures.onCompletionAsync(
          stage,
          workers,
          (result, failure) -> {
            if (failure == null) {
              run(() -> step.accept(result));
            } else {
              fail(failure);
            }
          });
    }

    private synchronized void run(Runnable step) {
      if (!calls.contains(this)) {
        return;
      }
      try {
        step.run();
        if (answers.isReady()) {
          read();
        }
      } catch (RuntimeException failure) {
        fail(failure);
      }
    }

    private synchronized void fail(Throwable failure) {
      if (close()) {
        counted.answered(CapstanException.from(failure).failure());
        answers.onError(GrpcErrors.toStatus(Responses.error(failure)));
      }
    }

    /** Releases the watch, and returns true if the call was still open. */
    private synchronized boolean close() {
      boolean wasOpen = calls.remove(this);
      if (wasOpen && watch != null) {
        readersOfNode.addAndGet(-readers);
        eventualCalls.addAndGet(watch.isEventual() ? -1 : 0);
        watch.close();
        memory.setBacklog(0); // The call keeps its memory until the client has read the status.
      }
      return wasOpen;
    }
  }
}
