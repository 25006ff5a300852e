package io.capstan.etcd.watch;

import io.capstan.etcd.store.MemoryAccount;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/**
 * The sending side of a watch stream, with flow control. It also limits the stream's backlog, so
 * that one stalled client with many watchers cannot take the node's whole memory budget. Confined
 * to the watch thread.
 */
final class Outbox {
  private static final long BACKLOG_BYTES_MAX = 2 << 20;

  private final ServerCallStreamObserver<WatchResponse> answers;
  private final Queue<Runnable> untilReady = new ArrayDeque<>();
  private final Queue<Deferred> untilRoom = new ArrayDeque<>();

  /** The accounts of responses that the transport may still be buffering. */
  private final List<MemoryAccount> unsent = new ArrayList<>();

  private long backlog;
  private long highestRevision;
  private boolean draining;
  private boolean ended;

  private record Deferred(long bytes, Runnable admitted) {}

  Outbox(ServerCallStreamObserver<WatchResponse> answers) {
    this.answers = answers;
  }

  void send(WatchResponse response) {
    if (!ended) {
      highestRevision = Math.max(highestRevision, response.getHeader().getRevision());
      answers.onNext(response);
    }
  }

  /** Returns the highest revision in the header of any response so far. */
  long highestRevision() {
    return highestRevision;
  }

  /** Runs a task once the client can accept more data. */
  void whenReady(Runnable next) {
    untilReady.add(next);
    drain();
  }

  /** Raises a watcher's part of the backlog, or returns false if other watchers have filled it. */
  boolean tryAdmit(long admitted, long bytes) {
    boolean fits = backlog - admitted < BACKLOG_BYTES_MAX;
    backlog += fits ? bytes - admitted : 0;
    return fits;
  }

  /** Adds events to the backlog once it has room, and then runs the task. */
  void admitLater(long bytes, Runnable admitted) {
    untilRoom.add(new Deferred(bytes, admitted));
  }

  /** Removes events from the backlog. */
  void leave(long bytes) {
    backlog -= bytes;
    drain();
  }

  /** Closes an account once the transport has written all responses so far. */
  void closeWhenSent(MemoryAccount account) {
    unsent.add(account);
    drain();
  }

  /** Runs waiting tasks for as long as the client accepts data. */
  void drain() {
    if (draining) {
      return; // reentrant call from a running task
    }
    draining = true;
    try {
      while (!ended && answers.isReady()) {
        releaseSent();
        if (!untilReady.isEmpty()) {
          untilReady.remove().run();
        } else if (!untilRoom.isEmpty() && tryAdmit(0, untilRoom.element().bytes())) {
          untilRoom.remove().admitted().run();
        } else {
          return;
        }
      }
    } finally {
      draining = false;
    }
  }

  /** Releases the memory of all responses so far. The transport must no longer hold them. */
  void releaseSent() {
    unsent.forEach(MemoryAccount::close);
    unsent.clear();
  }

  void end() {
    ended = true;
    untilReady.clear();
    untilRoom.clear();
  }
}
