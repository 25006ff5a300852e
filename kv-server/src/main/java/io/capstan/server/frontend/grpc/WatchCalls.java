package io.capstan.server.frontend.grpc;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.server.coordinator.gateway.Gateway;
import io.capstan.server.coordinator.gateway.KeyspaceWatch;
import io.capstan.server.observability.metrics.CallOutcomes;
import io.capstan.server.observability.metrics.ClientRequest;
import io.capstan.server.security.Caller;
import io.capstan.v1.ChangesResult;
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
import org.jspecify.annotations.Nullable;

/** The calls of {@code KeyValue.Watch} on one node. Thread-safe. */
final class WatchCalls {
  /** The limit on the sum of all watches' shards, each of which needs about 1 KiB of heap. */
  private static final int PARTS_MAX = 32_768;

  private static final int SMALL_PAGE_BYTES = 16 << 10;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Duration HEARTBEAT = Duration.ofSeconds(9);

  private final Gateway gateway;
  private final Executor workers;
  private final Ticker ticker;
  private final Set<OpenCall> calls = ConcurrentHashMap.newKeySet();
  private final AtomicInteger partsOfNode = new AtomicInteger();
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
    call.then(gateway.watch(Caller.current(), request, TIMEOUT), call::opened);
  }

  /** Ends all watches, for a graceful shutdown. */
  void endAll() {
    stopping = true;
    var cause =
        CapstanException.of(
            Failure.UNAVAILABLE, "this node is stopping; resume the watch at another");
    calls.forEach(call -> call.fail(cause));
  }

  /**
   * One stream. It reads only while its client accepts data, so a stalled client holds at most a
   * small page per shard and one large page. Guarded by its own monitor.
   */
  private final class OpenCall {
    private final ServerCallStreamObserver<WatchResponse> answers;
    private final ClientRequest counted = CallOutcomes.current();
    private final Queue<KeyspaceWatch.Part> unread = new ArrayDeque<>();
    private final Queue<KeyspaceWatch.Part> withheld = new ArrayDeque<>();
    private @Nullable KeyspaceWatch watch;
    private int parts;
    private boolean readingLargePage;
    private boolean scanning;
    private long sentNanos;

    OpenCall(ServerCallStreamObserver<WatchResponse> answers) {
      this.answers = answers;
    }

    private void opened(KeyspaceWatch opened) {
      watch = opened;
      if (addParts(opened) > PARTS_MAX) {
        throw CapstanException.of(
            Failure.OVERLOADED, "this node serves too many watches; try another node");
      }
      send(WatchResponse.newBuilder(), opened.position());
    }

    /** Queues the watch's new parts, and returns the node's total. */
    private int addParts(KeyspaceWatch open) {
      List<KeyspaceWatch.Part> added = open.newParts();
      unread.addAll(added);
      parts += added.size();
      return partsOfNode.addAndGet(added.size());
    }

    private void read() {
      while (!unread.isEmpty()) {
        KeyspaceWatch.Part part = unread.remove();
        then(part.read(SMALL_PAGE_BYTES), page -> arrived(part, page));
      }
      if (!readingLargePage && !withheld.isEmpty()) {
        readingLargePage = true;
        KeyspaceWatch.Part part = withheld.remove();
        then(
            part.read(0),
            page -> {
              readingLargePage = false;
              arrived(part, page);
            });
      }
    }

    private void arrived(KeyspaceWatch.Part part, ChangesResult page) {
      if (page.getWithheld()) {
        withheld.add(part);
        return;
      }
      KeyspaceWatch open = requireNonNull(watch);
      part.consume(page);
      unread.add(part);
      addParts(open);
      if (page.getChangesCount() > 0
          || scanning != WatchPositions.isScanning(open.position())
          || ticker.nanos() - sentNanos >= HEARTBEAT.toNanos()) {
        send(
            WatchResponse.newBuilder().addAllChanges(page.getChangesList()).setShard(part.shard()),
            open.position());
      }
    }

    private void send(WatchResponse.Builder response, WatchPosition position) {
      scanning = WatchPositions.isScanning(position);
      sentNanos = ticker.nanos();
      answers.onNext(
          response.setBookmark(WatchPositions.format(position)).setScanning(scanning).build());
    }

    /** Runs a step on a worker, and then the reads that the client has room for. */
    private <T> void then(CompletionStage<T> stage, Consumer<T> step) {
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
        partsOfNode.addAndGet(-parts);
        watch.close();
      }
      return wasOpen;
    }
  }
}
