package io.capstan.etcd;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Position;
import io.capstan.v1.ReadChanges;
import io.etcd.jetcd.api.Event;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchCreateRequest.FilterType;
import io.etcd.jetcd.api.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/**
 * One watcher of a {@link WatchStream}. It never sends a partial revision, because a client that
 * reconnects resumes after the last revision that it has seen. Confined to the single watch thread.
 */
final class Watcher implements Flow.Subscriber<ChangesResult> {
  private static final long REVISION_BYTES_MAX = 64 << 20;

  /** The number of pages without events (one per second) between progress notifications. */
  private static final int QUIET_PAGES = 5;

  private final WatchStream stream;
  private final Store store;
  private final long id;
  private final WatchCreateRequest request;
  private final List<Event> events = new ArrayList<>();
  private long eventBytes;
  private long revision;
  private int quietPages;
  private boolean stopped;
  private long progressAt = Long.MAX_VALUE;
  private Flow.@Nullable Subscription subscription;
  private Executor watching = Runnable::run;

  /** Creates a watcher without starting it. {@code now} is the latest revision. */
  Watcher(WatchStream stream, Store store, long id, WatchCreateRequest request, long now) {
    this.stream = stream;
    this.store = store;
    this.id = id;
    this.request = request;
    this.revision =
        request.getStartRevision() > 0 ? Store.clamp(request.getStartRevision()) - 1 : now;
  }

  /** Returns the reason to reject the request, or an empty string if it is valid. */
  static String refusal(Store store, WatchCreateRequest request) {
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

  /** Sends a progress notification as soon as this watcher reaches the given revision. */
  void notifyProgressAt(long wanted) {
    progressAt = Math.min(progressAt, wanted);
  }

  void start(Executor thread) {
    watching = thread;
    ReadChanges first =
        ReadChanges.newBuilder()
            .setKeys(keys(store, request))
            .setWantBefore(request.getPrevKv())
            .setFrom(Position.newBuilder().setRevision(revision + 1))
            .build();
    store.history().watch(first, thread).subscribe(this);
  }

  void stop() {
    stopped = true;
    if (subscription != null) {
      subscription.cancel();
    }
  }

  @Override
  public void onSubscribe(Flow.Subscription given) {
    subscription = given;
    requestNextPage();
  }

  private void requestNextPage() {
    Flow.Subscription own = subscription;
    if (own != null) {
      stream.whenReady(() -> own.request(1));
    }
  }

  @Override
  public void onNext(ChangesResult page) {
    // Watchers share the page, but each builds its own response, so wait until the client can
    // accept it.
    stream.whenReady(() -> take(page));
  }

  private void take(ChangesResult page) {
    if (stopped) {
      return;
    }
    for (Change change : page.getChangesList()) {
      if (!request
          .getFiltersList()
          .contains(change.hasAfter() ? FilterType.NOPUT : FilterType.NODELETE)) {
        events.add(event(change));
        eventBytes += change.getSerializedSize();
      }
    }
    if (page.getNext().getChange() == 0) {
      sendThrough(page.getNext().getRevision() - 1, page.getRevision());
    } else if (eventBytes > REVISION_BYTES_MAX) {
      cancel("capstan: one revision has more than 64 MiB of events; watch without prev_kv");
      return;
    }
    requestNextPage();
  }

  private void sendThrough(long through, long latest) {
    if (!events.isEmpty()) {
      stream.send(response(through).addAllEvents(events).build());
    }
    quietPages = events.isEmpty() ? quietPages + 1 : 0;
    boolean due =
        through >= progressAt || (request.getProgressNotify() && quietPages >= QUIET_PAGES);
    if (due && through <= latest) {
      stream.send(response(through).build());
      progressAt = Long.MAX_VALUE;
      quietPages = 0;
    }
    events.clear();
    eventBytes = 0;
    revision = through;
  }

  private Event event(Change change) {
    Event.Builder event = Event.newBuilder();
    if (change.hasAfter()) {
      event.setKv(store.keys().toEtcd(change.getAfter()));
    } else {
      event
          .setType(Event.EventType.DELETE)
          .getKvBuilder()
          .setKey(store.keys().toEtcd(change.getKey()))
          .setModRevision(change.getRevision());
    }
    if (change.hasBefore()) {
      event.setPrevKv(store.keys().toEtcd(change.getBefore()));
    }
    return event.build();
  }

  private WatchResponse.Builder response(long at) {
    return WatchResponse.newBuilder().setHeader(store.header(at)).setWatchId(id);
  }

  private void cancel(String reason) {
    stream.cancel(response(revision).setCancelReason(reason));
  }

  @Override
  public void onError(Throwable failure) {
    if (!Calls.is(failure, Failure.REVISION_COMPACTED)) {
      cancel(String.valueOf(EtcdError.of(failure).getDescription()));
      return;
    }
    var unused =
        store
            .history()
            .revisions()
            .whenCompleteAsync(
                (now, failed) -> {
                  if (stopped) {
                    return; // the id may already belong to another watcher
                  }
                  if (failed == null) {
                    stream.cancel(
                        response(now.getRevision()).setCompactRevision(now.getCompacted()));
                  } else if (stream.shouldRetry(failed)) {
                    stream.later(() -> onError(failure));
                  } else {
                    stream.fail(failed);
                  }
                },
                watching);
  }

  @Override
  public void onComplete() {}
}
