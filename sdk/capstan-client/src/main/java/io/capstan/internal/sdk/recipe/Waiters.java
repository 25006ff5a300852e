package io.capstan.internal.sdk.recipe;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.client.HistoryOperations;
import io.capstan.client.ShardHistory;
import io.capstan.client.recipes.WaitQueue;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Position;
import io.capstan.v1.Range;
import io.capstan.v1.RangeResult;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.RowRevision;
import io.capstan.v1.Transaction;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * One client's knowledge of the waiters for a lock or election, which keeps the cost of a {@link
 * WaitQueue} independent of its length. The list of members is cached, without values, and brought
 * up to date from its changes. Only the client's first waiter watches its predecessor, because the
 * others cannot be next. Thread-safe.
 */
public final class Waiters {
  /** The lag in revisions, beyond one per member, above which listing the members is cheaper. */
  private static final int LAG_MAX = 64;

  private final KeyRange keys;

  // Guarded by this. The waiters are keyed by the revision at which they joined.
  private final NavigableMap<Long, View> local = new TreeMap<>();
  private @Nullable Snapshot latest;

  /** The members by key, oldest first. The map is never modified. */
  private record Snapshot(ShardHistory shard, Map<ByteString, RowRevision> rows, long revision) {
    static Snapshot of(ShardHistory shard, List<RowRevision> listed, long revision) {
      Map<ByteString, RowRevision> rows = new LinkedHashMap<>();
      listed.stream()
          .sorted(Comparator.comparingLong(RowRevision::getCreated))
          .forEachOrdered(row -> rows.put(row.getKey(), row));
      return new Snapshot(shard, rows, revision);
    }

    Snapshot with(CatchUp.Delta delta) {
      Map<ByteString, RowRevision> next = new LinkedHashMap<>(rows);
      for (var change : delta.changes()) {
        if (change.hasAfter()) {
          next.put(change.getKey(), change.getAfter().toBuilder().clearValue().build());
        } else {
          next.remove(change.getKey());
        }
      }
      return new Snapshot(shard, next, delta.revision());
    }

    HistoryResult asResult() {
      return HistoryResult.newBuilder()
          .setRevision(revision)
          .setRange(RangeResult.newBuilder().addAllRows(rows.values()))
          .build();
    }
  }

  /** The first member, with its value, at a revision. */
  public record First(Optional<RowRevision> row, long revision) {}

  Waiters(KeyRange keys) {
    this.keys = keys;
  }

  /** Returns the operations for one waiter, which must be closed when it stops waiting. */
  public View view(ShardHistory shard) {
    return new View(shard);
  }

  /** Reads the current holder. */
  public CompletionStage<First> first(ShardHistory shard) {
    Snapshot known = cached(shard);
    return known == null || known.rows().isEmpty()
        ? refresh(shard, Long.MAX_VALUE).thenCompose(current -> confirmFirst(shard, current))
        : confirmFirst(shard, known);
  }

  /** Reads the oldest member of a snapshot, which stays the oldest as long as it exists. */
  private CompletionStage<First> confirmFirst(ShardHistory shard, Snapshot known) {
    if (known.rows().isEmpty()) {
      return completedFuture(new First(Optional.empty(), known.revision()));
    }
    RowRevision oldest = known.rows().values().iterator().next();
    return shard
        .range(Range.newBuilder().setKeys(KeyRanges.one(oldest.getKey())).build())
        .thenCompose(read -> {
          Optional<RowRevision> row = read.getRange().getRowsList().stream().findFirst();
          return row.isPresent() && row.get().getCreated() == oldest.getCreated()
              ? completedFuture(new First(row, read.getRevision()))
              : refresh(shard, read.getRevision())
                  .thenCompose(current -> confirmFirst(shard, current));
        });
  }

  /** Reads the current members. {@code recent} is an estimate of the shard's revision. */
  private CompletionStage<Snapshot> refresh(ShardHistory shard, long recent) {
    Snapshot known = cached(shard);
    if (known == null || recent - known.revision() > LAG_MAX + known.rows().size()) {
      return list(shard);
    }
    return new CatchUp(shard, keys)
        .ifSmall()
        .after(known.revision())
        .thenCompose(delta ->
            delta.isEmpty() ? list(shard) : completedFuture(cache(known.with(delta.get()))));
  }

  private CompletionStage<Snapshot> list(ShardHistory shard) {
    return shard
        .range(Range.newBuilder().setKeys(keys).setKeysOnly(true).build())
        .thenCompose(first ->
            shard
                .allRows(first.getRange())
                .thenApply(rows -> cache(Snapshot.of(shard, rows, first.getRevision()))));
  }

  private synchronized @Nullable Snapshot cached(ShardHistory shard) {
    return latest != null && latest.shard().isSameAs(shard) ? latest : null;
  }

  /** Keeps a snapshot. Replacing a slightly newer one only lengthens the next catch-up. */
  private synchronized Snapshot cache(Snapshot read) {
    latest = read;
    return read;
  }

  /** The shard as one waiter's {@link WaitQueue} sees it. */
  public final class View implements HistoryOperations, AutoCloseable {
    private final ShardHistory shard;
    private final CompletableFuture<Boolean> mayWatch = new CompletableFuture<>();
    private volatile long recent;

    // Guarded by Waiters.this.
    private long joinedAt;
    private boolean closed;

    private View(ShardHistory shard) {
      this.shard = shard;
    }

    @Override
    public CompletionStage<HistoryResult> transact(Transaction transaction) {
      return shard.transact(transaction).thenApply(this::joined);
    }

    /** Registers the waiter after its first write, which creates its row. */
    private HistoryResult joined(HistoryResult result) {
      recent = result.getRevision();
      synchronized (Waiters.this) {
        if (joinedAt == 0 && !closed) {
          joinedAt = result.getRevision();
          local.putIfAbsent(joinedAt, this);
        }
      }
      return result;
    }

    @Override
    public CompletionStage<HistoryResult> range(Range members) {
      return refresh(shard, recent).thenApply(Snapshot::asResult);
    }

    @Override
    public CompletionStage<ChangesResult> changes(ReadChanges predecessor) {
      return (isBehindLocalWaiter() ? mayWatch : completedFuture(true))
          .thenCompose(first -> shard.changes(skipKnown(predecessor)))
          .thenApply(page -> {
            recent = page.getRevision();
            return page;
          });
    }

    private boolean isBehindLocalWaiter() {
      synchronized (Waiters.this) {
        return equals(local.get(joinedAt)) && local.firstKey() < joinedAt;
      }
    }

    /** Skips the revisions that the predecessor is known to have outlasted. */
    private ReadChanges skipKnown(ReadChanges watch) {
      Snapshot known = cached(shard);
      long from = watch.getFrom().getRevision();
      if (known == null || known.revision() < from) {
        return watch;
      }
      RowRevision row = known.rows().get(watch.getKeys().getStart());
      return row == null || row.getCreated() >= from
          ? watch
          : watch.toBuilder()
              .setFrom(Position.newBuilder().setRevision(known.revision() + 1))
              .build();
    }

    /** Passes the watch on to the client's next waiter. */
    @Override
    public void close() {
      Map.Entry<Long, View> next;
      synchronized (Waiters.this) {
        closed = true;
        local.remove(joinedAt, this);
        next = local.firstEntry();
      }
      if (next != null) {
        next.getValue().mayWatch.complete(true);
      }
      mayWatch.complete(true); // lets a waiter that gave up finish leaving the queue
    }
  }
}
