package io.capstan.server.replication.quorum;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.replication.quorum.Convergence.Shared;
import io.capstan.server.storage.ScanOrder;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes from this node what was deleted, and rows that have expired, once the cluster has decided
 * that no replica needs to know of them any more; and does this node's part in finding that out
 * (protocols.md Q4).
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class Purge {
  private static final Logger LOG = LoggerFactory.getLogger(Purge.class);

  /** After so long no other slice is begun. */
  private static final long RUN_NANOS = Duration.ofSeconds(2).toNanos();

  /** To find what can be removed, whole slices are read: a rest is so many times as long. */
  private static final int REST = 9;

  private static final long REST_NANOS_MAX = Duration.ofMinutes(1).toNanos();

  private final ClosedStamps closed;
  private final BooleanSupplier lacksRows;
  private final ReplicaWriter writer;
  private final LocalReplica own;
  private final Replica mending;
  private final LongSupplier youngestMillis;
  private final Supplier<Optional<CapstanException>> newRefused;
  private final Patience patience;
  private final Executor blocking;
  private final AtomicLong removed = new AtomicLong();
  private final Ticker ticker;
  // Confined to the thread that runs this.
  private int next;
  private long restsUntilNanos;

  /**
   * Removes nothing yet.
   *
   * @param lacksRows whether this node has lost rows that it has not got back yet
   * @param mending the same rows, of which damaged ones are mended
   * @param youngestMillis by this node's clock, the latest time up to which nobody writes any more;
   *     fails when the clock is off
   * @param newRefused why nothing may happen that the first release does not know; empty: it may
   * @param blocking runs one task at a time
   */
  public Purge(
      ClosedStamps closed,
      BooleanSupplier lacksRows,
      ReplicaWriter writer,
      LocalReplica own,
      Replica mending,
      LongSupplier youngestMillis,
      Supplier<Optional<CapstanException>> newRefused,
      Patience patience,
      Ticker ticker,
      Executor blocking) {
    this.closed = closed;
    this.lacksRows = lacksRows;
    this.writer = writer;
    this.own = own;
    this.mending = mending;
    this.youngestMillis = youngestMillis;
    this.newRefused = newRefused;
    this.patience = patience;
    this.ticker = ticker;
    this.blocking = blocking;
    this.restsUntilNanos = ticker.nanos();
  }

  /**
   * Takes no rows any more with stamps before a time. When the stage completes, all that were taken
   * are on the disk, and stay until the round is decided.
   */
  CompletionStage<Void> close(int keyspaceIncarnation, long round, long throughMillis) {
    return CompletableFuture.supplyAsync(
            () -> {
              requireMayClose(throughMillis);
              keep(() -> closed.close(keyspaceIncarnation, round, throughMillis));
              return writer.flush();
            },
            blocking)
        .thenCompose(flushed -> flushed);
  }

  private void requireMayClose(long throughMillis) {
    newRefused
        .get()
        .ifPresent(
            refusal -> {
              throw refusal;
            });
    if (lacksRows.getAsBoolean()) {
      throw CapstanException.of(
          Failure.NOT_CAUGHT_UP, "this node has lost rows, and cannot say which there were");
    }
    long youngest = youngestMillis.getAsLong();
    if (throughMillis > youngest) {
      throw CapstanException.of(
          Failure.CLOCK_SKEW,
          "by this node's clock there may be writes under way up to %d, and %d was asked for"
              .formatted(youngest, throughMillis));
    }
  }

  /** The round has come to nothing. */
  CompletionStage<Void> release(int keyspaceIncarnation, long round) {
    return CompletableFuture.runAsync(
        () -> keep(() -> closed.release(keyspaceIncarnation, round)), blocking);
  }

  private interface FileWork {
    void run() throws IOException;
  }

  private static void keep(FileWork work) {
    try {
      work.run();
    } catch (IOException e) {
      throw CapstanException.of(
          Failure.REPLICA_FAILED, "this node cannot note up to when rows are closed: " + e);
    }
  }

  /** From when on any row could be removed, by keyspace, as far as its slices have been read. */
  public Map<Integer, Long> removableFromMillis() {
    Map<Integer, Long> keyspaces = new HashMap<>();
    writer
        .trees()
        .present()
        .forEach(
            (slice, tree) -> {
              long from = tree.removableFromMillis();
              if (from != Long.MAX_VALUE) {
                keyspaces.merge(slice.keyspaceIncarnation(), from, Math::min);
              }
            });
    return keyspaces;
  }

  /** Rows that say that their key was deleted. */
  public long deletedRows() {
    return writer.trees().present().values().stream().mapToLong(SliceTree::deleted).sum();
  }

  /** Rows removed since this node started. */
  public long removedRows() {
    return removed.get();
  }

  /**
   * Removes what can be removed by now, and reads slices that nobody has read since the node
   * started. Blocks for a while; the next call that does not come too soon goes on behind this one.
   *
   * @param held what this node holds
   */
  public void run(List<Shared> held) throws InterruptedException {
    long begun = ticker.nanos();
    if (begun - restsUntilNanos < 0) {
      return;
    }
    Map<Shared, SliceTree> trees = writer.trees().present();
    for (int i = 0; i < held.size() && ticker.nanos() - begun < RUN_NANOS; i++) {
      next = (next + 1) % held.size();
      Shared slice = held.get(next);
      try {
        look(slice, trees.get(slice));
      } catch (ReplicaLostException | RuntimeException e) {
        LOG.debug("What was deleted in {} cannot be removed now; again soon", slice, e);
      }
    }
    restsUntilNanos = ticker.nanos() + restNanos(ticker.nanos() - begun);
  }

  /**
   * How long to rest after work for purges, which reads many rows where clients write all the time.
   * Long work was often a wait for a node that is back by now: so the rest is cut at a minute, but
   * is never shorter than the work.
   */
  public static long restNanos(long workNanos) {
    return Math.min(REST * workNanos, Math.max(REST_NANOS_MAX, workNanos));
  }

  private void look(Shared slice, @Nullable SliceTree tree)
      throws ReplicaLostException, InterruptedException {
    if (tree == null) {
      var unused = patience.answer(mending.sum(slice.keyspaceIncarnation(), slice.slice()));
      return;
    }
    long due = tree.removableFromMillis();
    long purged = closed.removableMillis(slice.keyspaceIncarnation());
    if (due < purged) {
      boolean done = false;
      try {
        remove(slice, tree, purged);
        done = true;
      } finally {
        if (!done) {
          tree.removableFrom(due);
        }
      }
    }
  }

  private void remove(Shared slice, SliceTree tree, long purgedMillis)
      throws ReplicaLostException, InterruptedException {
    tree.lookAnew();
    ByteString from = ByteString.EMPTY;
    while (from != null) {
      RowPage page = patience.answer(own.page(page(slice, from)));
      List<CompletionStage<Stored>> removals = new ArrayList<>();
      for (RowPage.Entry entry : page.rows()) {
        long removable = LastWriteWins.removableFromMillis(entry.row());
        if (removable < purgedMillis) {
          ReplicaKey key = new ReplicaKey(slice.keyspaceIncarnation(), slice.slice(), entry.key());
          removals.add(own.remove(key, entry.row().version()));
        } else {
          tree.removableFrom(removable);
        }
      }
      for (CompletionStage<Stored> removal : removals) {
        removed.addAndGet(patience.answer(removal).superseded() ? 0 : 1);
      }
      from = page.next();
    }
  }

  private static PageRequest page(Shared slice, ByteString from) {
    return new PageRequest(
        slice.keyspaceIncarnation(),
        List.of(slice.slice()),
        ByteString.EMPTY,
        from,
        ByteString.EMPTY,
        ScanOrder.FORWARD,
        Limits.SCAN_ROWS_MAX,
        Limits.SCAN_BYTES_MAX,
        true);
  }
}
