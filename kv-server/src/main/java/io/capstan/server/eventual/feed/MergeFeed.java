package io.capstan.server.eventual.feed;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Timers;
import io.capstan.server.core.Row;
import io.capstan.v1.Change;
import io.capstan.v1.FeedPosition;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.ReadMergesResponse;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A bounded, sequence-numbered buffer of the changes that this node has recently merged in one
 * EVENTUAL keyspace. The oldest changes are evicted, so a slow watcher costs no extra memory.
 * Thread-safe.
 */
final class MergeFeed {
  static final long BYTES_MAX = 8 << 20;

  /** The estimated memory overhead per change, in addition to its key and value. */
  private static final int OVERHEAD_BYTES = 200;

  private static final int SCANNED_MAX = 10_000;

  private final long id;

  // Guarded by this.
  private final NavigableMap<Long, Change> changes = new TreeMap<>();
  private final Set<Waiter> waiting = new HashSet<>();
  private long next;
  private long bytes;

  private record Waiter(CompletableFuture<Boolean> ended) {}

  /** Creates an empty feed. The id must differ from those of the node's earlier feeds. */
  MergeFeed(long id) {
    this.id = id;
  }

  synchronized void add(ByteString key, Row row) {
    Change.Builder change =
        Change.newBuilder().setKey(key).setVersion(ByteString.copyFrom(row.version().toBytes()));
    if (!row.isDeleted()) {
      change.getAfterBuilder().setKey(key).setValue(row.payload());
    }
    Change added = change.build();
    changes.put(next++, added);
    bytes += cost(added);
    while (bytes > BYTES_MAX) {
      bytes -= cost(changes.pollFirstEntry().getValue());
    }
  }

  private static long cost(Change change) {
    return (long) OVERHEAD_BYTES + change.getSerializedSize();
  }

  void wake() {
    List<Waiter> woken;
    synchronized (this) {
      woken = List.copyOf(waiting);
      waiting.clear();
    }
    woken.forEach(waiter -> waiter.ended().complete(true));
  }

  /** Completes when a change at or after {@code from} may be available, or on timeout. */
  synchronized CompletionStage<?> await(long from, Duration timeout, Timers timers) {
    if (from < next) {
      return CompletableFuture.completedFuture(true);
    }
    Waiter waiter = new Waiter(new CompletableFuture<>());
    waiting.add(waiter);
    return timers.completeAfter(timeout, waiter.ended(), false).thenRun(() -> leave(waiter));
  }

  private synchronized void leave(Waiter waiter) {
    waiting.remove(waiter);
  }

  /** Returns one page of changes without waiting. */
  synchronized ReadMergesResponse page(ReadMergesRequest request) {
    long first = next - changes.size();
    long wanted = request.hasFrom() ? request.getFrom().getNext() : next;
    boolean gap =
        request.hasFrom() && (request.getFrom().getFeed() != id || wanted < first || wanted > next);
    ReadMergesResponse.Builder page = ReadMergesResponse.newBuilder().setGap(gap);
    long from = gap ? first : wanted;
    long reached = from;
    long pageBytes = 0;
    for (Change change : changes.tailMap(from).values()) {
      if (page.getChangesCount() == Limits.SCAN_ROWS_MAX
          || pageBytes >= Limits.SCAN_BYTES_MAX
          || reached - from == SCANNED_MAX) {
        break;
      }
      reached++;
      if (KeyRanges.contains(request.getKeys(), change.getKey())) {
        page.addChanges(change);
        pageBytes += change.getSerializedSize();
      }
    }
    return page.setNext(FeedPosition.newBuilder().setFeed(id).setNext(reached)).build();
  }
}
