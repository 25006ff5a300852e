package io.capstan.server.coordinator.snapshot;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.SnapshotCommand;
import io.capstan.log.v1.SnapshotReply;
import io.capstan.ring.ShardLayout;
import io.capstan.runtime.Futures;
import io.capstan.server.core.ShardTime;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.strong.apply.ReadView;
import io.capstan.server.strong.shard.ShardReplica;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A snapshot point whose views are all on this node's replicas, whether they lead or follow
 * (snapshots.md R40). Its instant is that at which the last view was opened.
 *
 * <p>The views come first, and the STRONG read points second. In the opposite order, a view could
 * have a write that began after a write which another view lacks.
 *
 * <p>Thread-safe. Close it once no read is running.
 */
final class LocalSnapshotPoint implements ViewReader, AutoCloseable {
  private static final int INLINE_READS_MIN = 8;

  private final ShardLayout layout;
  private final Map<Integer, ShardReplica> replicas;
  private final Executor readers;
  private final Map<Integer, ReadView> readViews = new ConcurrentHashMap<>();
  private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
  private final IntentStatus intents = new IntentStatus();
  private final AtomicInteger reads = new AtomicInteger();
  private volatile boolean changed;

  /** Creates a point of the given replicas, by shard. Only {@code readers} may send it commands. */
  LocalSnapshotPoint(ShardLayout layout, Map<Integer, ShardReplica> replicas, Executor readers) {
    this.layout = layout;
    this.replicas = replicas;
    this.readers = readers;
  }

  /** Opens the views, each after any write in progress. May complete on an apply thread. */
  CompletionStage<?> open() {
    return ViewCalls.each(replicas.keySet(), this::open);
  }

  private CompletionStage<?> open(int shard) {
    return replica(shard)
        .rows()
        .openView(ReadView.Mode.WATCHING)
        .thenAccept(readView -> {
          readViews.put(shard, readView);
          Futures.reportFailure(closed.thenRun(readView::close));
        });
  }

  /** Ends each window once it has every entry of the instant. All views must be open. */
  CompletionStage<?> confirm(long deadlineNanos, int keyspace, Stages stages) {
    return ViewCalls.each(
        replicas.keySet(), shard -> confirm(shard, deadlineNanos, keyspace, stages));
  }

  private CompletionStage<?> confirm(int shard, long deadlineNanos, int keyspace, Stages stages) {
    var log = replica(shard).log();
    return stages
        .during(log.readWait(0), log.followerReadPoint(deadlineNanos, keyspace))
        .thenAccept(point -> {
          ReadView readView = readView(shard);
          readView.window().end();
          intents.addView(shard, readView.commits());
          intents.addWindow(readView.window().decided());
        });
  }

  /** Reads a view. A replica that was replaced during its window fails every read. */
  @Override
  public CompletionStage<SnapshotReply> send(int shard, SnapshotCommand.Builder command) {
    Executor executor = reads.getAndIncrement() < inlineReads() ? Runnable::run : readers;
    return CompletableFuture.supplyAsync(() -> read(shard, command), executor);
  }

  /**
   * Returns the number of reads that run on their caller's thread. Later ones take turns with other
   * reads and keyspaces, and so a page that needed them would hold its rows while it waits.
   */
  private int inlineReads() {
    return Math.max(INLINE_READS_MIN, 2 * replicas.size());
  }

  @Override
  public boolean isLocal() {
    return true;
  }

  private SnapshotReply read(int shard, SnapshotCommand.Builder command) {
    ReadView readView = readView(shard);
    intents.addTo(command, readView.intents().stream().map(Intent::getAttempt).toList());
    var rows =
        new ViewRows(
            replica(shard).shard(), layout.initialSlices(shard), readView, command.getDecisions());
    SnapshotReply reply =
        command.hasScan() ? rows.scan(command.getScan()) : rows.get(command.getGet().getKeysList());
    if (ViewRows.isValid(reply)) {
      return reply;
    }
    if (reply.getChanged()) {
      changed = true;
    }
    throw CapstanException.of(Failure.UNAVAILABLE, "the rows changed during the read; try again");
  }

  /** Returns true if a read failed because its rows changed in a window. */
  boolean hasChanged() {
    return changed;
  }

  /** Returns the latest shard time of any view, as wall-clock time. */
  long timeMillis() {
    long latest = 0;
    for (ReadView readView : readViews.values()) {
      ShardTime time = ShardTime.of(readView.applied());
      latest = Math.max(latest, time.toWall(time.millis()));
    }
    return latest;
  }

  private ShardReplica replica(int shard) {
    return Objects.requireNonNull(replicas.get(shard));
  }

  private ReadView readView(int shard) {
    return Objects.requireNonNull(readViews.get(shard));
  }

  /** Closes the views, including those that open later. */
  @Override
  public void close() {
    closed.complete(true);
  }
}
