package io.capstan.etcd.watch;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnknownFieldSet;
import io.capstan.etcd.store.MemoryAccount;
import io.capstan.etcd.store.Store;
import io.capstan.limits.Limits;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.ReadChanges;
import io.etcd.jetcd.api.Event;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchCreateRequest.FilterType;
import io.etcd.jetcd.api.WatchResponse;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;

/**
 * The events of one or more whole revisions for one watcher. A revision is never delivered in part,
 * because a client that reconnects resumes after the last revision that it has seen.
 *
 * <p>Thread safety: pages are added one at a time, and the batch is then handed to the watch
 * thread.
 */
final class EventBatch {
  // The fragment fields of the request and the response, which jetcd's generated classes lack.
  private static final int FIELD_WANTS_FRAGMENTS = 8;
  private static final int FIELD_IS_FRAGMENT = 7;

  private static final UnknownFieldSet IS_FRAGMENT =
      UnknownFieldSet.newBuilder().mergeVarintField(FIELD_IS_FRAGMENT, 1).build();

  private final Store store;
  private final WatchCreateRequest request;
  private final MemoryAccount account;
  private final Queue<Event> events = new ArrayDeque<>();
  private long through;
  private long latest;

  EventBatch(Store store, WatchCreateRequest request, MemoryAccount account) {
    this.store = store;
    this.request = request;
    this.account = account;
  }

  /** Adds the page of a poll, and reads further pages up to the end of a revision. */
  CompletionStage<EventBatch> fill(ReadChanges poll, ChangesResult page) {
    add(page);
    if (page.getNext().getChange() == 0) {
      return completedFuture(this);
    }
    return store
        .history()
        .changes(poll.toBuilder().setFrom(page.getNext()).clearWaitMillis().build())
        .thenCompose(next -> fill(poll, next));
  }

  private void add(ChangesResult page) {
    long bytes = 0;
    for (Change change : page.getChangesList()) {
      if (!request
          .getFiltersList()
          .contains(change.hasAfter() ? FilterType.NOPUT : FilterType.NODELETE)) {
        Event event = event(change);
        events.add(event);
        bytes +=
            event.getSerializedSize() + (event.hasPrevKv() ? 2L : 1L) * MemoryAccount.ROW_BYTES;
      }
    }
    account.charge(bytes);
    through = page.getNext().getRevision() - 1;
    latest = page.getRevision();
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

  boolean isEmpty() {
    return events.isEmpty();
  }

  /** Returns the revision up to which the batch has no events left. */
  long drainedThrough() {
    return events.isEmpty() ? through : events.element().getKv().getModRevision() - 1;
  }

  /** Returns the shard's latest revision when the batch was read. */
  long latest() {
    return latest;
  }

  /** Removes the events up to a revision, and sends them as one response or as its fragments. */
  void send(long ceiling, LongFunction<WatchResponse.Builder> responseAt, Outbox outbox) {
    while (hasEventsUpTo(ceiling)) {
      WatchResponse.Builder response = responseAt.apply(Math.min(through, ceiling));
      long room = wantsFragments() ? Limits.LARGE_VALUE_BYTES_MAX : Long.MAX_VALUE;
      do {
        room -= sizeOfNext();
        response.addEvents(events.remove());
      } while (hasEventsUpTo(ceiling) && sizeOfNext() <= room);
      if (hasEventsUpTo(ceiling)) {
        response.setUnknownFields(IS_FRAGMENT);
      }
      outbox.send(response.build());
    }
  }

  private boolean wantsFragments() {
    return request.getUnknownFields().getField(FIELD_WANTS_FRAGMENTS).getVarintList().contains(1L);
  }

  private int sizeOfNext() {
    return CodedOutputStream.computeMessageSize(
        WatchResponse.EVENTS_FIELD_NUMBER, events.element());
  }

  private boolean hasEventsUpTo(long revision) {
    return !events.isEmpty() && drainedThrough() < revision;
  }
}
