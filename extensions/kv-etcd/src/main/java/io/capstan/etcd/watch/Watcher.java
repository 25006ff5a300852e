package io.capstan.etcd.watch;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.etcd.store.Calls;
import io.capstan.etcd.store.EtcdError;
import io.capstan.etcd.store.MemoryAccount;
import io.capstan.etcd.store.Store;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Position;
import io.capstan.v1.ReadChanges;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.Status;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One watcher of a {@link WatchStream}. It alternates between reading a batch of events with a long
 * poll and delivering that batch. Confined to the watch thread.
 */
final class Watcher {
  private static final int WAIT_MILLIS = 1_000;
  private static final long PAUSE_MILLIS = 200;

  /** The number of polls without events (one per second) between progress notifications. */
  private static final int QUIET_POLLS = 5;

  private final WatchStream stream;
  private final Outbox outbox;
  private final Store store;
  private final long id;
  private final WatchCreateRequest request;

  /** The revision up to which all events have been sent. */
  private long revision;

  /** The batch that was read and is not completely sent, or null. */
  private @Nullable EventBatch batch;

  private MemoryAccount account;

  /** This watcher's part of the stream's backlog. */
  private long admittedBytes;

  /** The revision within which the last page ended. Written by the reading thread. */
  private volatile long reading;

  private int quietPolls;
  private boolean running;
  private boolean probing;
  private boolean deliveryQueued;
  private boolean stopped;

  /** Creates a watcher without starting it. {@code now} is the latest revision. */
  Watcher(WatchStream stream, Store store, long id, WatchCreateRequest request, long now) {
    this.stream = stream;
    this.outbox = stream.outbox();
    this.store = store;
    this.id = id;
    this.request = request;
    this.account = stream.openAccount();
    this.revision =
        request.getStartRevision() > 0 ? Store.clamp(request.getStartRevision()) - 1 : now;
  }

  /** Returns the reason to reject the request, or an empty string if it is valid. */
  static String refusal(Store store, WatchCreateRequest request) {
    if (request.getStartRevision() < 0) {
      return String.valueOf(EtcdError.COMPACTED.status().getDescription());
    }
    KeyRange keys = keys(store, request);
    return !keys.getEnd().isEmpty() && KeyRanges.ORDER.compare(keys.getStart(), keys.getEnd()) >= 0
        ? "mvcc: watcher range is empty"
        : "";
  }

  private static KeyRange keys(Store store, WatchCreateRequest request) {
    ByteString key =
        request.getKey().isEmpty() ? ByteString.copyFrom(new byte[1]) : request.getKey();
    return store.keys().range(key, request.getRangeEnd());
  }

  boolean isBehind(long target) {
    return !stopped && revision < target;
  }

  boolean startsAfter(long target) {
    return request.getStartRevision() > target;
  }

  void stop() {
    stopped = true;
    releaseBatch();
    account.close();
  }

  /** Reads the next batch once the client can accept more data. */
  void pollWhenReady() {
    outbox.whenReady(this::poll);
  }

  private void poll() {
    if (stopped) {
      return;
    }
    ReadChanges poll =
        unsentChanges().setWantBefore(request.getPrevKv()).setWaitMillis(WAIT_MILLIS).build();
    MemoryAccount own = stream.openAccount();
    boolean wasRunning = running;
    account = own;
    then(
        own.assemble(
            () -> new EventBatch(store, request, own, at -> reading = at).read(poll, wasRunning)),
        this::arrived,
        failure -> failed(poll.getFrom(), failure));
    catchUp();
  }

  private ReadChanges.Builder unsentChanges() {
    return ReadChanges.newBuilder()
        .setKeys(keys(store, request))
        .setFrom(Position.newBuilder().setRevision(revision + 1));
  }

  private void arrived(EventBatch read) {
    running = true;
    long bytes = account.charged();
    if (bytes > admittedBytes) {
      if (!outbox.tryAdmit(admittedBytes, bytes)) {
        account.close(); // the events stay in the history, and are read again
        outbox.admitLater(bytes, () -> admitted(bytes));
        releaseBatch();
        return;
      }
      admittedBytes = bytes;
    }
    quietPolls = read.isEmpty() ? quietPolls + 1 : 0;
    batch = read;
    deliverWhenReady();
  }

  private void admitted(long bytes) {
    admittedBytes = bytes;
    if (stopped) {
      releaseBatch();
    } else {
      poll();
    }
  }

  /** Sends as much of the current batch, if there is one, as a pending progress request allows. */
  void deliverWhenReady() {
    if (batch != null && !deliveryQueued) {
      deliveryQueued = true;
      outbox.whenReady(this::deliver);
    }
  }

  private void deliver() {
    deliveryQueued = false;
    EventBatch current = batch;
    if (current == null || !stream.authorize()) {
      return;
    }
    long ceiling = stream.progress().ceiling();
    current.send(ceiling, at -> stream.response(id, at), outbox);
    revision = Math.max(revision, current.drainedThrough());
    if (request.getProgressNotify()
        && quietPolls >= QUIET_POLLS
        && revision <= Math.min(ceiling, current.latest())) {
      outbox.send(stream.response(id, revision).build());
      quietPolls = 0;
    }
    if (current.isEmpty()) {
      releaseBatch();
      pollWhenReady();
    }
    stream.progress().advanced(this);
  }

  private void releaseBatch() {
    long bytes = admittedBytes;
    admittedBytes = 0;
    if (batch != null) {
      MemoryAccount sent = account;
      account = stream.openAccount();
      batch = null;
      outbox.closeWhenSent(sent);
    }
    outbox.leave(bytes);
  }

  /**
   * Advances toward a requested progress revision without waiting for the long poll to time out.
   * The probe only skips revisions without events. Events and errors are left to the long poll.
   */
  void catchUp() {
    if (probing || batch != null || !isBehind(stream.progress().target())) {
      return;
    }
    probing = true;
    then(
        store.history().changes(unsentChanges().build()).thenApply(Watcher::quietThrough),
        this::probed,
        failure -> probing = false);
  }

  private static long quietThrough(ChangesResult page) {
    return (page.getChangesCount() > 0
            ? page.getChanges(0).getRevision()
            : page.getNext().getRevision())
        - 1;
  }

  private void probed(long quietThrough) {
    probing = false;
    boolean stuck = quietThrough == revision;
    revision = Math.max(revision, quietThrough);
    stream.progress().advanced(this);
    if (!stuck) {
      catchUp();
    }
  }

  private void failed(Position from, Throwable failure) {
    if (!stream.authorize()) {
      return;
    }
    if (Calls.is(failure, Failure.REVISION_COMPACTED) && from.getRevision() <= revision) {
      pollWhenReady(); // a probe has advanced past the start of the poll
    } else if (Calls.is(failure, Failure.REVISION_COMPACTED)
        || Calls.is(failure, Failure.KEYSPACE_GONE)) {
      then(stream.revisions(), now -> historyLost(now, failure), this::retryOrCancel);
    } else if (!Calls.isTransient(failure)
        && EtcdError.of(failure).getCode() == Status.Code.RESOURCE_EXHAUSTED) {
      // The revision is too large for any watcher. A compaction makes the client list again.
      stream.cancel(cancellation(failure).setCompactRevision(Math.max(revision + 1, reading) + 1));
    } else {
      retryOrCancel(failure);
    }
  }

  /** Reports a compaction. A keyspace that a restore has replaced counts as compacted too. */
  private void historyLost(HistoryResult now, Throwable failure) {
    if (now.getCompacted() > 0) {
      stream.cancel(stream.response(id, now.getRevision()).setCompactRevision(now.getCompacted()));
    } else {
      cancel(failure);
    }
  }

  private void retryOrCancel(Throwable failure) {
    if (Calls.isTransient(failure)) {
      releaseBatch();
      stream.later(PAUSE_MILLIS, this::pollWhenReady);
    } else {
      cancel(failure);
    }
  }

  private void cancel(Throwable failure) {
    stream.cancel(cancellation(failure));
  }

  private WatchResponse.Builder cancellation(Throwable failure) {
    return stream
        .response(id, outbox.highestRevision())
        .setCancelReason(String.valueOf(EtcdError.of(failure).getDescription()));
  }

  /** Continues on the watch thread, unless the watcher has stopped and its id may be reused. */
  private <T> void then(
      CompletionStage<T> read, Consumer<T> onResult, Consumer<Throwable> onFailure) {
    stream.then(
        read,
        result -> {
          if (!stopped) {
            onResult.accept(result);
          }
        },
        failure -> {
          if (!stopped) {
            onFailure.accept(failure);
          }
        });
  }
}
