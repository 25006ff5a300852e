package io.capstan.internal.sdk.recipe;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.client.ShardHistory;
import io.capstan.limits.Limits;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Ticker;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Range;
import io.capstan.v1.RangeResult;
import java.util.HashSet;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A cache of the first keys of a work queue: all items and marks below a frontier, as of one
 * revision. It follows their changes, so that finding a free item steps over neither the taken
 * items nor the tombstones of finished ones. Refreshes must not overlap.
 */
final class QueueHead {
  private static final int PAGE_ROWS = 128;
  private static final int FREE_MAX = 1_024;

  /** The age, and the revisions between two refreshes, beyond which listing again is cheaper. */
  private static final long STALE_NANOS = 1_000_000_000;

  private static final int STALE_REVISIONS = 512;

  private final KeyRange keys;
  private final Set<ByteString> items = new HashSet<>();
  private final Set<ByteString> marked = new HashSet<>();
  private final NavigableSet<ByteString> free = new TreeSet<>(KeyRanges.ORDER);
  private ByteString frontier;

  /** Whether the queue has no rows beyond the frontier. */
  private boolean complete;

  /** The shard that the keys came from, or null if nothing is cached. */
  private @Nullable ShardHistory source;

  private long revision;
  private long previousRevision;
  private long refreshedNanos;

  QueueHead(KeyRange keys) {
    this.keys = keys;
    this.frontier = keys.getStart();
  }

  long revision() {
    return revision;
  }

  /** Returns the first free items. After a refresh, this is empty only if the queue has none. */
  NavigableSet<ByteString> free() {
    return free;
  }

  /** Advances to the shard's latest revision, and reads ahead if few items are known to be free. */
  CompletionStage<QueueHead> refresh(ShardHistory shard, int wanted) {
    long now = Ticker.system().nanos();
    boolean old = now - refreshedNanos > STALE_NANOS && marked.size() < PAGE_ROWS;
    boolean busy =
        previousRevision > 0 && revision - previousRevision > STALE_REVISIONS + marked.size();
    if (source != null && (old || busy || !source.isSameAs(shard))) {
      clear();
    }
    refreshedNanos = now;
    previousRevision = revision;
    return advance(shard, wanted);
  }

  private CompletionStage<QueueHead> advance(ShardHistory shard, int wanted) {
    CompletionStage<Boolean> step =
        complete ? followAll(shard) : free.size() < wanted ? extend(shard) : follow(cached(shard));
    return step.thenCompose(current ->
        current && (complete || !free.isEmpty()) ? completedFuture(this) : advance(shard, wanted));
  }

  /** Follows a short queue, including its new items, in one request. */
  private CompletionStage<Boolean> followAll(ShardHistory shard) {
    return new CatchUp(shard, keys)
        .ifSmall()
        .after(revision)
        .thenApply(delta -> {
          delta.ifPresent(this::apply);
          complete = delta.isPresent() && free.size() < FREE_MAX;
          return delta.isPresent();
        });
  }

  private CatchUp cached(ShardHistory shard) {
    return new CatchUp(shard, keys.toBuilder().setEnd(frontier).build());
  }

  private CompletionStage<Boolean> follow(CatchUp changes) {
    return changes
        .after(revision)
        .thenApply(delta -> {
          delta.ifPresentOrElse(this::apply, this::clear);
          return delta.isPresent();
        });
  }

  /** Lists the keys beyond the frontier, and brings the others to the same revision. */
  private CompletionStage<Boolean> extend(ShardHistory shard) {
    Range next =
        Range.newBuilder()
            .setKeys(keys.toBuilder().setStart(frontier))
            .setKeysOnly(true)
            .setLimit(Math.min(Limits.SCAN_ROWS_MAX, PAGE_ROWS + 2 * marked.size()))
            .build();
    return shard.range(next).thenCompose(page -> merge(shard, page));
  }

  private CompletionStage<Boolean> merge(ShardHistory shard, HistoryResult page) {
    CompletionStage<Boolean> followed =
        source == null ? completedFuture(true) : follow(cached(shard).through(page.getRevision()));
    return followed.thenApply(current -> {
      if (current) {
        source = shard;
        revision = page.getRevision();
        append(page.getRange());
      }
      return current;
    });
  }

  private void append(RangeResult page) {
    page.getRowsList().forEach(row -> set(row.getKey(), true));
    complete = !page.hasNext();
    if (page.hasNext() && Claim.isMark(page.getNext().getKeys().getStart())) {
      set(page.getNext().getKeys().getStart(), true); // the page ended between an item and its mark
    }
  }

  private void apply(CatchUp.Delta delta) {
    delta.changes().forEach(change -> set(change.getKey(), change.hasAfter()));
    revision = delta.revision();
  }

  private void set(ByteString key, boolean exists) {
    boolean isMark = Claim.isMark(key);
    ByteString item = isMark ? Claim.itemOf(key) : key;
    include(isMark ? marked : items, item, exists);
    include(free, item, items.contains(item) && !marked.contains(item));
    if (KeyRanges.ORDER.compare(key, frontier) >= 0) {
      frontier = KeyRanges.successor(Claim.markOf(item));
    }
  }

  private static void include(Set<ByteString> set, ByteString key, boolean included) {
    if (included) {
      set.add(key);
    } else {
      set.remove(key);
    }
  }

  private void clear() {
    items.clear();
    marked.clear();
    free.clear();
    frontier = keys.getStart();
    complete = false;
    source = null;
  }
}
