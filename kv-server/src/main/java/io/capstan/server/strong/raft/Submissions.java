package io.capstan.server.strong.raft;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.log.LogPosition;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** The entries that a leader has appended and not yet applied, in log order. Thread-safe. */
final class Submissions {
  // These limits keep the log writer's queue from filling. WriteBatcher stays below them.
  static final int ENTRIES_MAX = 64;
  static final int BYTES_MAX = 32 << 20;

  private final long lineage;

  // Guarded by this.
  private final Queue<Submission> pending = new ArrayDeque<>();
  private int pendingBytes;
  private boolean closed;

  private record Submission(LogPosition position, int bytes, CompletableFuture<Object> result) {}

  Submissions(long lineage) {
    this.lineage = lineage;
  }

  /**
   * Registers an entry that is about to be appended, and returns its future result.
   *
   * @throws CapstanException UNAVAILABLE if the entry must not be appended
   */
  synchronized CompletionStage<Object> add(LogPosition position, int bytes) {
    if (closed || pending.size() == ENTRIES_MAX || pendingBytes + bytes > BYTES_MAX) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "group " + lineage + (closed ? " has stopped" : " has too many entries in flight"));
    }
    var submission = new Submission(position, bytes, new CompletableFuture<>());
    pending.add(submission);
    pendingBytes += bytes;
    return submission.result();
  }

  /** Passes the result of an applied entry to its submitter, if it has one. */
  void complete(LogPosition position, Object result) {
    Submission submission = take(position);
    if (submission != null) {
      submission.result().complete(result);
    }
  }

  private synchronized @Nullable Submission take(LogPosition position) {
    Submission oldest = pending.peek();
    if (oldest == null || !oldest.position().equals(position)) {
      return null;
    }
    pendingBytes -= oldest.bytes();
    return pending.remove();
  }

  /** Fails all pending submissions with OUTCOME_UNKNOWN. The event completes "the leader...". */
  void abandon(String event) {
    CapstanException unknown =
        CapstanException.of(
            Failure.OUTCOME_UNKNOWN,
            "the leader of group " + lineage + " " + event + "; the entry may still commit");
    takeAll().forEach(submission -> submission.result().completeExceptionally(unknown));
  }

  private synchronized List<Submission> takeAll() {
    List<Submission> all = List.copyOf(pending);
    pending.clear();
    pendingBytes = 0;
    return all;
  }

  /** Abandons the pending submissions, and refuses later ones. */
  void close(String event) {
    synchronized (this) {
      closed = true;
    }
    abandon(event);
  }
}
