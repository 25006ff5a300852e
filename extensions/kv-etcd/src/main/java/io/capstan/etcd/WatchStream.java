package io.capstan.etcd;

import io.capstan.error.Failure;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * One stream of etcd's Watch service, with all its watchers. Requests are processed sequentially,
 * because clients match responses by order. While the client is not reading, no watcher sends a
 * page or fetches the next one.
 *
 * <p>Thread safety: the state is confined to the single watch thread.
 */
final class WatchStream implements StreamObserver<WatchRequest> {
  private static final long NO_WATCHER = -1;

  /** The field for a client-chosen watch id (etcd 3.4), which jetcd's generated classes lack. */
  private static final int FIELD_WATCH_ID = 7;

  private static final long PAUSE_MILLIS = 1_000;

  private final Stores stores;
  private final ServerCallStreamObserver<WatchResponse> answers;
  private final Executor watching;
  private final AtomicInteger watchersOfNode;
  private final Map<Long, Watcher> watchers = new HashMap<>();
  private final Queue<Runnable> untilReady = new ArrayDeque<>();
  private long nextId;
  private boolean draining;
  private boolean ended;

  WatchStream(
      Stores stores,
      ServerCallStreamObserver<WatchResponse> answers,
      Executor watching,
      AtomicInteger watchersOfNode) {
    this.stores = stores;
    this.answers = answers;
    this.watching = watching;
    this.watchersOfNode = watchersOfNode;
    answers.disableAutoRequest();
    answers.setOnReadyHandler(() -> watching.execute(this::drain));
    answers.setOnCancelHandler(() -> watching.execute(this::end));
    answers.request(1);
  }

  @Override
  public void onNext(WatchRequest request) {
    var unused =
        stores
            .with(
                store ->
                    store
                        .history()
                        .revisions()
                        .thenAcceptAsync(now -> take(store, request, now.getRevision()), watching))
            .whenCompleteAsync(
                (done, failure) -> {
                  if (failure == null) {
                    whenReady(() -> answers.request(1));
                  } else if (shouldRetry(failure)) {
                    later(() -> onNext(request)); // jetcd does not resume after "no leader"
                  } else {
                    fail(failure);
                  }
                },
                watching);
  }

  /** Polls for a leader, and fails the stream as soon as this node cannot reach one. */
  void endWithoutLeader() {
    if (ended) {
      return;
    }
    var unused =
        stores
            .with(store -> store.history().revisions())
            .whenCompleteAsync(
                (now, failure) -> {
                  if (failure != null && isUnavailable(failure)) {
                    fail(EtcdError.NO_LEADER.exception());
                  }
                  later(this::endWithoutLeader);
                },
                watching);
  }

  private static boolean isUnavailable(Throwable failure) {
    return EtcdError.of(failure).getCode() == Status.Code.UNAVAILABLE;
  }

  /** Returns true if a failed read should be retried rather than end all the stream's watchers. */
  boolean shouldRetry(Throwable failure) {
    return !ended && (isUnavailable(failure) || Calls.is(failure, Failure.OVERLOADED));
  }

  void later(Runnable task) {
    CompletableFuture.delayedExecutor(PAUSE_MILLIS, TimeUnit.MILLISECONDS, watching).execute(task);
  }

  private void take(Store store, WatchRequest request, long revision) {
    WatchResponse.Builder response = WatchResponse.newBuilder().setHeader(store.header(revision));
    if (ended) {
      return;
    }
    if (request.hasCreateRequest()) {
      create(store, request.getCreateRequest(), response);
    } else if (request.hasCancelRequest()) {
      cancel(response.setWatchId(request.getCancelRequest().getWatchId()));
    } else if (request.hasProgressRequest()) {
      watchers.values().forEach(watcher -> watcher.notifyProgressAt(revision));
      if (watchers.isEmpty()) {
        send(response.setWatchId(NO_WATCHER).build());
      }
    }
  }

  private void create(Store store, WatchCreateRequest request, WatchResponse.Builder response) {
    List<Long> chosen = request.getUnknownFields().getField(FIELD_WATCH_ID).getVarintList();
    long id = chosen.isEmpty() || chosen.get(0) == 0 ? freeId() : chosen.get(0);
    String refusal =
        watchers.containsKey(id)
            ? "mvcc: duplicate watch ID provided on the WatchStream"
            : Watcher.refusal(store, request);
    response.setCreated(true);
    if (!refusal.isEmpty()) {
      send(response.setWatchId(NO_WATCHER).setCanceled(true).setCancelReason(refusal).build());
      return;
    }
    Watcher watcher = new Watcher(this, store, id, request, response.getHeader().getRevision());
    watchers.put(id, watcher);
    watchersOfNode.incrementAndGet();
    send(response.setWatchId(id).build());
    watcher.start(watching);
  }

  private long freeId() {
    while (watchers.containsKey(nextId)) {
      nextId++;
    }
    return nextId++;
  }

  /** Cancels the watcher that the response identifies, and notifies the client. */
  void cancel(WatchResponse.Builder response) {
    Watcher watcher = watchers.remove(response.getWatchId());
    if (watcher != null) {
      watcher.stop();
      watchersOfNode.decrementAndGet();
      send(response.setCanceled(true).build());
    }
  }

  void send(WatchResponse response) {
    if (!ended) {
      answers.onNext(response);
    }
  }

  /** Runs a task once the client can accept more data. */
  void whenReady(Runnable next) {
    untilReady.add(next);
    drain();
  }

  private void drain() {
    if (draining) {
      return; // reentrant call from a running task
    }
    draining = true;
    try {
      while (!ended && !untilReady.isEmpty() && answers.isReady()) {
        untilReady.remove().run();
      }
    } finally {
      draining = false;
    }
  }

  void fail(Throwable failure) {
    if (!ended) {
      end();
      Calls.fail(answers, failure);
    }
  }

  private void end() {
    ended = true;
    watchers.values().forEach(Watcher::stop);
    watchersOfNode.addAndGet(-watchers.size());
    watchers.clear();
    untilReady.clear();
  }

  @Override
  public void onError(Throwable failure) {
    watching.execute(this::end);
  }

  /** Does nothing: as in etcd, the watchers continue after the client half-closes the stream. */
  @Override
  public void onCompleted() {}
}
