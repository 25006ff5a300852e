package io.capstan.etcd.watch;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.etcd.store.Calls;
import io.capstan.etcd.store.EtcdError;
import io.capstan.etcd.store.MemoryAccount;
import io.capstan.etcd.store.Store;
import io.capstan.etcd.store.Stores;
import io.capstan.runtime.Futures;
import io.capstan.server.frontend.etcd.CallAbort;
import io.capstan.server.security.Caller;
import io.capstan.server.transport.budget.StreamMemory;
import io.capstan.v1.HistoryResult;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * One stream of etcd's Watch service, with all its watchers. Requests are processed sequentially,
 * because clients match responses by order. While the client is not reading, no watcher sends a
 * batch or fetches the next one.
 *
 * <p>Thread safety: the state is confined to the single watch thread.
 */
final class WatchStream implements StreamObserver<WatchRequest> {
  static final long NO_WATCHER = -1;

  /** The field for a client-chosen watch id (etcd 3.4), which jetcd's generated classes lack. */
  private static final int FIELD_WATCH_ID = 7;

  private static final long PAUSE_MILLIS = 1_000;

  /** The estimated heap of a waiting watcher, apart from its request. */
  private static final int WATCHER_BYTES = 3 << 10;

  private final StreamMemory memory = StreamMemory.current();
  private final Map<Long, Long> watcherBytes = new HashMap<>();
  private final Stores stores;
  private final Caller caller = Caller.current();
  private final Runnable abort = CallAbort.ofCurrentCall();
  private final ServerCallStreamObserver<WatchResponse> answers;
  private final Executor watching;
  private final AtomicInteger watchersOfNode;
  private final Map<Long, Watcher> watchers = new HashMap<>();
  private final ProgressRequests progress = new ProgressRequests(this, watchers.values());
  private final Outbox outbox;
  private final LeaderProbe leader;
  private long nextId;
  private int incarnation;
  private boolean ended;

  private record Latest(Store store, HistoryResult revisions) {
    long revision() {
      return revisions.getRevision();
    }
  }

  WatchStream(
      Stores stores,
      ServerCallStreamObserver<WatchResponse> answers,
      Executor watching,
      AtomicInteger watchersOfNode,
      LeaderProbe leader) {
    this.leader = leader;
    this.stores = stores;
    this.answers = answers;
    this.watching = watching;
    this.watchersOfNode = watchersOfNode;
    this.outbox = new Outbox(answers);
    answers.disableAutoRequest();
    answers.setOnReadyHandler(() -> watching.execute(outbox::drain));
    answers.setOnCancelHandler(() -> watching.execute(this::closed));
    answers.setOnCloseHandler(() -> watching.execute(this::closed));
    answers.request(1);
  }

  @Override
  public void onNext(WatchRequest request) {
    then(
        stores.with(
            caller, store -> store.history().revisions().thenApply(now -> new Latest(store, now))),
        latest -> take(request, latest),
        failure -> refused(request, failure));
  }

  private void take(WatchRequest request, Latest latest) {
    if (incarnation != latest.store().incarnation()
        && latest.revision() < outbox.highestRevision()) {
      fail(
          CapstanException.of(
              Failure.KEYSPACE_GONE, "the keyspace was dropped and recreated; watch again"));
      return;
    }
    incarnation = latest.store().incarnation();
    if (request.hasCreateRequest()) {
      create(latest.store(), request.getCreateRequest(), latest.revisions());
    } else if (request.hasCancelRequest()) {
      cancel(response(request.getCancelRequest().getWatchId(), latest.revision()));
    } else if (request.hasProgressRequest()) {
      progress.request(latest.revision());
    }
    outbox.whenReady(() -> answers.request(1));
  }

  private void refused(WatchRequest request, Throwable failure) {
    boolean denied = Calls.is(failure, Failure.PERMISSION_DENIED);
    if (Calls.isTransient(failure)) {
      later(PAUSE_MILLIS, () -> onNext(request)); // jetcd does not resume after "no leader"
    } else if (request.hasCreateRequest()
        && (denied || Calls.is(failure, Failure.UNAUTHENTICATED))) {
      // Clients compare the reason with the text of a Go error.
      refuseCreation(
          0,
          "rpc error: code = %s desc = %s"
              .formatted(
                  denied ? "PermissionDenied" : "Unauthenticated",
                  EtcdError.of(failure).getDescription()));
      outbox.whenReady(() -> answers.request(1));
    } else {
      fail(failure);
    }
  }

  /** Fails the stream as soon as this node cannot reach a leader. */
  void endWithoutLeader() {
    if (!ended) {
      leader.add(this);
    }
  }

  private void create(Store store, WatchCreateRequest request, HistoryResult now) {
    long revision = now.getRevision();
    List<Long> chosen = request.getUnknownFields().getField(FIELD_WATCH_ID).getVarintList();
    long id = chosen.isEmpty() || chosen.get(0) == 0 ? freeId() : chosen.get(0);
    String refusal =
        watchers.containsKey(id)
            ? "mvcc: duplicate watch ID provided on the WatchStream"
            : Watcher.refusal(store, request);
    if (!refusal.isEmpty()) {
      refuseCreation(revision, refusal);
      return;
    }
    long bytes = WATCHER_BYTES + 2 * memory.messageBytes();
    if (!memory.state().tryAdd(bytes)) {
      refuseCreation(
          revision, String.valueOf(EtcdError.TOO_MANY_REQUESTS.status().getDescription()));
      return;
    }
    watcherBytes.put(id, bytes);
    Watcher watcher = new Watcher(this, store, id, request, now);
    watchers.put(id, watcher);
    watchersOfNode.incrementAndGet();
    outbox.send(response(id, revision).setCreated(true).build());
    watcher.pollWhenReady();
  }

  private void refuseCreation(long revision, String reason) {
    outbox.send(
        response(NO_WATCHER, revision)
            .setCreated(true)
            .setCanceled(true)
            .setCancelReason(reason)
            .build());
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
      watchersOfNode.decrementAndGet();
      memory.state().release(Objects.requireNonNull(watcherBytes.remove(response.getWatchId())));
      outbox.send(response.setCanceled(true).build());
      watcher.stop();
      progress.advanced(watcher);
    }
  }

  /** Returns true if the caller may still read. Otherwise fails the stream. */
  boolean authorize() {
    try {
      stores.checkReader(caller);
      return true;
    } catch (CapstanException refusal) {
      fail(refusal);
      return false;
    }
  }

  /** Reads the revisions of the current incarnation of the keyspace, without creating one. */
  CompletionStage<HistoryResult> revisions() {
    if (!stores.backend().view().get().hasKeyspace(stores.keyspace())) {
      return completedFuture(HistoryResult.getDefaultInstance());
    }
    return stores.with(caller, store -> store.history().revisions());
  }

  WatchResponse.Builder response(long watcher, long revision) {
    return WatchResponse.newBuilder().setHeader(stores.header(revision)).setWatchId(watcher);
  }

  MemoryAccount openAccount() {
    return stores.budget().open(abort);
  }

  Outbox outbox() {
    return outbox;
  }

  ProgressRequests progress() {
    return progress;
  }

  /** Runs a task on the watch thread after a delay, unless the stream has ended. */
  void later(long millis, Runnable task) {
    then(Calls.pause(millis), paused -> task.run(), this::fail);
  }

  /** Continues on the watch thread, unless the stream has ended. An exception fails the stream. */
  <T> void then(CompletionStage<T> stage, Consumer<T> onResult, Consumer<Throwable> onFailure) {
    Futures.onCompletionAsync(
        stage,
        watching,
        (result, failure) -> {
          if (ended) {
            return;
          }
          try {
            if (failure == null) {
              onResult.accept(result);
            } else {
              onFailure.accept(failure);
            }
          } catch (RuntimeException unexpected) {
            fail(unexpected);
          }
        });
  }

  void fail(Throwable failure) {
    if (!ended) {
      end();
      Calls.fail(answers, failure);
    }
  }

  private void end() {
    ended = true;
    outbox.end();
    leader.remove(this);
    watchers.values().forEach(Watcher::stop);
    watchersOfNode.addAndGet(-watchers.size());
    watchers.clear();
  }

  private void closed() {
    end();
    outbox.releaseSent();
  }

  @Override
  public void onError(Throwable failure) {
    watching.execute(this::closed);
  }

  /** Does nothing: as in etcd, the watchers continue after the client half-closes the stream. */
  @Override
  public void onCompleted() {}
}
