package io.capstan.server.cluster.backup;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.server.bulk.Chunks;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.files.PrivateFiles;
import io.capstan.server.storage.rocksdb.CheckpointFiles;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.server.storage.rocksdb.StagedRows;
import io.capstan.server.strong.apply.AppliedRecords;
import io.capstan.server.strong.request.StrongShard;
import io.capstan.v1.BeginCheckpointRequest;
import io.capstan.v1.BeginCheckpointResponse;
import io.capstan.v1.CheckpointFile;
import io.capstan.v1.Chunk;
import io.capstan.v1.ReadCheckpointRequest;
import io.capstan.v1.ReadCheckpointResponse;
import io.capstan.v1.Store;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Immutable checkpoints of this node's stores, which backups read.
 *
 * <p>Checkpoint files are hard links to the store's files, so they initially use no space, but
 * files that the store deletes stay on disk until the checkpoint is released. A checkpoint is
 * released when it has been idle for {@link #IDLE_MAX}, when disk space runs low, and when the node
 * stops. Thread-safe.
 */
public final class StoreCheckpoints implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StoreCheckpoints.class);
  static final Duration IDLE_MAX = Duration.ofMinutes(1);
  private static final Duration FRESH_WITHIN = Duration.ofSeconds(10);
  private static final Duration STEP = Duration.ofMillis(10);
  private static final int OPEN_MAX = 8;
  private static final long NANOS_PER_MILLI = 1_000_000;

  private final Path directory;
  private final Supplier<RowStore> strong;
  private final Supplier<RowStore> eventual;
  private final Supplier<Set<Integer>> deferredSlices;
  private final IntFunction<Optional<StrongShard>> shards;
  private final MembershipView view;
  private final BooleanSupplier diskHasRoom;
  private final Ticker ticker;
  private final RandomGenerator random;
  private final ClaimedEpoch claimed;
  private final Map<Long, Open> open = new ConcurrentHashMap<>();

  private static final class Open {
    private final Path directory;
    private final List<CheckpointFile> files;
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private volatile long usedNanos;

    Open(Path directory, List<CheckpointFile> files, long usedNanos) {
      this.directory = directory;
      this.files = files;
      this.usedNanos = usedNanos;
    }

    void delete() {
      ended.complete(true);
      StagedRows.delete(directory);
    }
  }

  /** A change to the rows of a checkpoint. */
  interface Rewrite {
    void apply(RowStore rows) throws IOException;
  }

  /**
   * Creates an instance and deletes any checkpoints left by a crash.
   *
   * @param directory a directory used only for checkpoints, on the same file system as the stores
   * @param deferredSlices supplies the slices whose acknowledged writes are not all in their rows
   * @param shards looks up this node's replica of a STRONG shard
   */
  public StoreCheckpoints(
      Path directory,
      Supplier<RowStore> strong,
      Supplier<RowStore> eventual,
      Supplier<Set<Integer>> deferredSlices,
      IntFunction<Optional<StrongShard>> shards,
      MembershipView view,
      BooleanSupplier diskHasRoom,
      Ticker ticker,
      RandomGenerator random) {
    this.directory = directory;
    this.strong = strong;
    this.eventual = eventual;
    this.deferredSlices = deferredSlices;
    this.shards = shards;
    this.view = view;
    this.diskHasRoom = diskHasRoom;
    this.ticker = ticker;
    this.random = random;
    this.claimed = new ClaimedEpoch(directory);
  }

  ClaimedEpoch claimedEpoch() {
    return claimed;
  }

  BeginCheckpointResponse begin(BeginCheckpointRequest request) {
    if (request.getStore() != Store.STORE_STRONG && request.getStore() != Store.STORE_EVENTUAL) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT, "a checkpoint must name one store: STRONG or EVENTUAL");
    }
    if (open.size() >= OPEN_MAX) {
      throw CapstanException.of(
          Failure.OVERLOADED, "this node has " + open.size() + " checkpoints open; try again");
    }
    if (!diskHasRoom.getAsBoolean()) {
      throw CapstanException.of(
          Failure.DISK_FULL, "not enough free disk space for a backup checkpoint");
    }
    List<Integer> wanted = request.getShardsList();
    return request.getStore() == Store.STORE_STRONG
        ? strongShards(wanted)
        : eventualSlices(wanted, request.getEpoch());
  }

  /**
   * Omits slices with deferred writes, which a restore would miss, so that the caller asks again.
   * During a move, the old replicas have those writes too.
   */
  private BeginCheckpointResponse eventualSlices(List<Integer> wanted, long callersEpoch) {
    ClusterState state = view.get();
    boolean isCurrent = Long.compareUnsigned(state.epoch(), callersEpoch) >= 0;
    Set<Integer> deferred = deferredSlices.get();
    List<Integer> complete = new ArrayList<>(wanted);
    complete.removeIf(slice ->
        deferred.contains(slice) && !(isCurrent && state.holdersOfSlice(slice).areChanging()));
    return create(eventual.get()).addAllShards(unmoved(complete, callersEpoch)).build();
  }

  /** Returns true if the local replica has applied a migration or a write across shards. */
  boolean dependsOnOtherShards(int shard) {
    try (RowStore.View rows = strong.get().snapshot()) {
      return AppliedRecords.read(rows, new ShardKeys(shard))
          .filter(applied -> applied.hasOwnership() || applied.getLastIntent() != 0)
          .isPresent();
    }
  }

  /**
   * Waits until the replicas have every write acknowledged before the call, then creates the
   * checkpoint. The response omits replicas that did not catch up in time, or were removed or
   * reopened meanwhile.
   */
  private BeginCheckpointResponse strongShards(List<Integer> wanted) {
    Map<Integer, StrongShard> replicas = new TreeMap<>();
    for (int shard : wanted) {
      shards.apply(shard).ifPresent(replica -> replicas.put(shard, replica));
    }
    List<StrongShard> lagging =
        awaitCatchUp(
            ticker,
            replicas.values(),
            replica -> {
              replica.requestFreshness();
              return replica.stalenessBoundMillis();
            });
    replicas.values().removeAll(lagging);
    BeginCheckpointResponse.Builder response = create(strong.get());
    replicas.forEach((shard, replica) -> {
      // Rows are replaced only after the group is closed, and a closed group never runs again.
      if (replica.group().running() && shards.apply(shard).filter(replica::equals).isPresent()) {
        response.addShards(shard);
      }
    });
    return response.build();
  }

  /**
   * Returns the replicas that did not catch up in time. One that did is not checked again, because
   * rounding or a pause between the two clock readings could fail a later check.
   */
  static <R> List<R> awaitCatchUp(
      Ticker ticker, Collection<R> replicas, Function<R, OptionalLong> stalenessMillis) {
    long start = ticker.nanos();
    Predicate<R> hasCaughtUp =
        replica -> {
          // Read the elapsed time first: it only grows, so the comparison is conservative.
          long elapsedMillis = (ticker.nanos() - start) / NANOS_PER_MILLI;
          return stalenessMillis.apply(replica).orElse(Long.MAX_VALUE) <= elapsedMillis;
        };
    List<R> lagging = new ArrayList<>(replicas);
    Poll poll = new Poll(ticker, STEP);
    boolean unused =
        poll.until(
            FRESH_WITHIN,
            () -> {
              lagging.removeIf(hasCaughtUp);
              return lagging.isEmpty();
            });
    return lagging;
  }

  /**
   * Returns the slices whose placement has not changed since the caller's epoch. A node deletes a
   * slice's rows only after it has learned that the slice has moved.
   */
  private List<Integer> unmoved(List<Integer> slices, long callersEpoch) {
    ClusterState state = view.get();
    return slices.stream()
        .filter(slice ->
            Long.compareUnsigned(
                    state.holdersOfSlice(slice).placed().getChangedEpoch(), callersEpoch)
                <= 0)
        .toList();
  }

  private BeginCheckpointResponse.Builder create(RowStore store) {
    long id = random.nextLong();
    Path target = directory.resolve("%016x".formatted(id));
    try {
      Files.createDirectories(directory, PrivateFiles.directory(directory));
      store.checkpoint(target);
      List<CheckpointFile> files = CheckpointFiles.list(target);
      open.put(id, new Open(target, files, ticker.nanos()));
      LOG.info("Created checkpoint {} for a backup", target);
      return BeginCheckpointResponse.newBuilder().setCheckpoint(id).addAllFiles(files);
    } catch (IOException | RuntimeException e) {
      StagedRows.delete(target);
      throw CapstanException.of(Failure.UNAVAILABLE, "cannot create a checkpoint: " + e);
    }
  }

  /**
   * Releases a checkpoint, and returns a changed copy. The changes go to new files, so the others
   * remain links to those of the store.
   */
  BeginCheckpointResponse.Builder rewrite(long id, Rewrite change) {
    Open original = open.remove(id);
    if (original == null) {
      throw released();
    }
    try (RowStore rows = RocksRowStore.openCheckpoint(original.directory)) {
      change.apply(rows);
      return create(rows);
    } catch (CapstanException | CompletionException e) {
      throw CapstanException.from(e);
    } catch (IOException | RuntimeException e) {
      throw CapstanException.of(Failure.UNAVAILABLE, "cannot advance the checkpoint: " + e);
    } finally {
      original.delete();
    }
  }

  /** Runs an action when a checkpoint is released, or now if it already has been. */
  void whenEnded(long id, Runnable action) {
    Open checkpoint = open.get(id);
    if (checkpoint == null) {
      action.run();
    } else {
      Futures.reportFailure(checkpoint.ended.thenRun(action));
    }
  }

  private static CapstanException released() {
    return CapstanException.of(
        Failure.UNAVAILABLE, "this node no longer has the checkpoint; start a new one");
  }

  ReadCheckpointResponse read(ReadCheckpointRequest request) {
    Open checkpoint = open.get(request.getCheckpoint());
    if (checkpoint == null) {
      throw released();
    }
    checkpoint.usedNanos = ticker.nanos();
    CheckpointFile file =
        checkpoint.files.stream()
            .filter(each -> each.getName().equals(request.getFile()))
            .findFirst()
            .orElseThrow(() ->
                CapstanException.of(
                    Failure.INVALID_ARGUMENT,
                    "the checkpoint has no file \"" + request.getFile() + "\""));
    long left = file.getSize() - request.getOffset();
    if (request.getOffset() < 0 || left <= 0) {
      return ReadCheckpointResponse.getDefaultInstance();
    }
    try {
      Chunk chunk = Chunks.read(checkpoint.directory.resolve(file.getName()), request.getOffset());
      return ReadCheckpointResponse.newBuilder().setData(chunk.getData()).build();
    } catch (IOException e) {
      throw CapstanException.of(Failure.UNAVAILABLE, "the checkpoint cannot be read: " + e);
    }
  }

  void end(long checkpoint) {
    Open ended = open.remove(checkpoint);
    if (ended != null) {
      ended.delete();
    }
  }

  /** Counts a checkpoint as used now. Returns false if it has been released. */
  boolean touch(long id) {
    Open checkpoint = open.get(id);
    if (checkpoint != null) {
      checkpoint.usedNanos = ticker.nanos();
    }
    return checkpoint != null;
  }

  boolean hasOpen() {
    return !open.isEmpty();
  }

  /** Releases idle checkpoints, or all of them if disk space is low. Called periodically. */
  void endIdle() {
    boolean full = !diskHasRoom.getAsBoolean();
    long now = ticker.nanos();
    open.forEach((id, checkpoint) -> {
      if (full || now - checkpoint.usedNanos > IDLE_MAX.toNanos()) {
        LOG.warn(
            "Releasing checkpoint {} before its backup has finished: {}",
            checkpoint.directory,
            full ? "disk space is low" : "it has been idle for too long");
        end(id);
      }
    });
  }

  @Override
  public void close() {
    List.copyOf(open.keySet()).forEach(this::end);
  }
}
