package io.capstan.etcd.watch;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.etcd.store.Calls;
import io.capstan.etcd.store.EtcdError;
import io.capstan.etcd.store.MemoryAccount;
import io.capstan.etcd.store.Store;
import io.capstan.history.ChangeDispatcher;
import io.capstan.history.PendingPage;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Ticker;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Position;
import io.capstan.v1.ReadChanges;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.Status;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One watcher of a {@link WatchStream}. It alternates between waiting for a batch of events and
 * delivering that batch. While it waits, the node's {@link ChangeDispatcher} advances its position.
 * Confined to the watch thread.
 */
final class Watcher {
  private static final long PAUSE_MILLIS = 200;

  /** The time without events after which a progress notification is due. */
  private static final int QUIET_MILLIS = 5_000;

  /** The shortest wait that the dispatcher shares. */
  private static final int WAIT_MILLIS_MIN = 1_000;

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

  /** A revision before which no events are unsent. Written by the reading thread. */
  private volatile long reading;

  /** The wait for a batch. It is cleared when it ends, so that it does not retain the page. */
  private volatile @Nullable PendingPage pending;

  /** Whether the start was not compacted when the watcher was created. */
  private final boolean startRetained;

  private long sentNanos = Ticker.system().nanos();
  private boolean deliveryQueued;
  private boolean stopped;

  /** Creates a watcher without starting it. {@code now} has the current revisions. */
  Watcher(WatchStream stream, Store store, long id, WatchCreateRequest request, HistoryResult now) {
    this.stream = stream;
    this.outbox = stream.outbox();
    this.store = store;
    this.id = id;
    this.request = request;
    this.account = stream.openAccount();
    this.revision =
        request.getStartRevision() > 0
            ? Store.clamp(request.getStartRevision()) - 1
            : now.getRevision();
    this.startRetained = revision + 1 >= now.getCompacted();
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
    Optional.ofNullable(pending).ifPresent(waiting -> waiting.cancel(false));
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
    MemoryAccount own = stream.openAccount();
    long unsent = revision + 1;
    int waitMillis =
        request.getProgressNotify()
            ? (int) Math.max(WAIT_MILLIS_MIN, millisUntilNotification())
            : ChangeDispatcher.UNTIL_CHANGED;
    account = own;
    then(own.assemble(() -> read(unsent, waitMillis, own)), this::arrived, this::failed);
    catchUp();
  }

  /** Makes one attempt to read a batch. A repeated attempt runs on another thread. */
  private CompletionStage<EventBatch> read(long unsent, int waitMillis, MemoryAccount own) {
    ReadChanges poll =
        ReadChanges.newBuilder()
            .setKeys(keys(store, request))
            .setFrom(Position.newBuilder().setRevision(Math.max(unsent, reading)))
            .setWantBefore(request.getPrevKv())
            .setWaitMillis(waitMillis)
            .setContinues(startRetained)
            .build();
    PendingPage first = store.history().awaitChanges(poll);
    pending = first;
    return first.thenCompose(page -> {
      pending = null;
      reading =
          page.getChangesCount() > 0
              ? page.getChanges(0).getRevision()
              : page.getNext().getRevision();
      return new EventBatch(store, request, own).fill(poll, page);
    });
  }

  private long millisUntilNotification() {
    return QUIET_MILLIS - TimeUnit.NANOSECONDS.toMillis(Ticker.system().nanos() - sentNanos);
  }

  private void arrived(EventBatch read) {
    long bytes = account.charged();
    if (bytes > admittedBytes) {
      if (!outbox.tryAdmit(admittedBytes, bytes)) {
        account.close(); // the events stay in the history, and are read again
        outbox.admitLater(bytes, () -> admitted(bytes));
        revision = Math.max(revision, reading - 1);
        releaseBatch();
        stream.progress().advanced(this);
        return;
      }
      admittedBytes = bytes;
    }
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
    if (request.getProgressNotify() && !current.isEmpty()) {
      sentNanos = Ticker.system().nanos();
    }
    current.send(ceiling, at -> stream.response(id, at), outbox);
    revision = Math.max(revision, current.drainedThrough());
    if (request.getProgressNotify()
        && millisUntilNotification() < WAIT_MILLIS_MIN
        && revision <= Math.min(ceiling, current.latest())) {
      outbox.send(stream.response(id, revision).build());
      sentNanos = Ticker.system().nanos();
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

  /** Ends the wait for events once the watcher has reached a requested progress revision. */
  void catchUp() {
    PendingPage waiting = pending;
    if (waiting != null && isBehind(stream.progress().target())) {
      waiting.completeAfterRevision(stream.progress().target());
    }
  }

  private void failed(Throwable failure) {
    if (!stream.authorize()) {
      return;
    }
    if (Calls.is(failure, Failure.REVISION_COMPACTED) || Calls.is(failure, Failure.KEYSPACE_GONE)) {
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
