package io.capstan.server.eventual.quorum;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Stamper;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.crdt.CrdtFolder;
import io.capstan.server.eventual.merkle.LeafRead;
import io.capstan.server.eventual.merkle.MerkleRequest;
import io.capstan.server.eventual.merkle.MerkleResponse;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.purge.Purge;
import io.capstan.server.eventual.purge.PurgeParticipant;
import io.capstan.server.eventual.replica.ClosedStamps;
import io.capstan.server.eventual.replica.LocalReplica;
import io.capstan.server.eventual.replica.RepairingReplica;
import io.capstan.server.eventual.replica.ReplicaWriter;
import io.capstan.server.eventual.replica.SliceRows;
import io.capstan.server.eventual.replica.TestWriters;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.files.FakeDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory replica that can be unreachable, or execute requests without responding.
 * Thread-safe.
 */
public final class FakeReplica implements Replica, AutoCloseable {
  /** A CRDT folder that folds no slice. */
  public static final CrdtFolder NO_FOLDER =
      new CrdtFolder(
          slice -> List.of(),
          () -> 0,
          Duration.ZERO,
          new Stamper(Randoms.seeded(1)),
          Runnable::run);

  public final RowStore store = new MemoryRowStore();
  private volatile @Nullable String full;
  private final ClosedStamps closed = closedStamps();
  private final ReplicaWriter writer =
      TestWriters.on(
          TestWriters.thread(),
          store,
          Ticker.system(),
          incarnation -> false,
          closed,
          Runnable::run,
          32 << 20);
  private final LocalReplica real =
      new LocalReplica(
          writer,
          new SliceRows(store),
          incarnation -> Duration.ZERO,
          Runnable::run,
          Runnable::run,
          () -> Optional.ofNullable(full),
          Ticker.system());
  private final List<Runnable> held = new ArrayList<>();
  private volatile boolean reachable = true;
  private volatile boolean mute;
  private volatile long distanceNanos;
  private final AtomicInteger reads = new AtomicInteger();
  private volatile @Nullable Failure failing;

  /** Sets whether the replica is unreachable. Its rows are kept. */
  public FakeReplica outOfReach(boolean out) {
    reachable = !out;
    return this;
  }

  /** Sets whether the replica withholds its responses. Requests are still executed. */
  public FakeReplica mute(boolean silent) {
    mute = silent;
    return this;
  }

  /** Unmutes the replica, and sends the withheld responses. */
  public void answerLate() {
    mute = false;
    List<Runnable> responses;
    synchronized (held) {
      responses = List.copyOf(held);
      held.clear();
    }
    responses.forEach(Runnable::run);
  }

  /** Returns the number of single rows that were requested. */
  public int reads() {
    return reads.get();
  }

  public boolean isMute() {
    return mute;
  }

  /** Returns the number of withheld responses. */
  public int unanswered() {
    synchronized (held) {
      return held.size();
    }
  }

  /** Sets whether all requests fail, although the replica appears reachable. */
  public FakeReplica failing(boolean fails) {
    failing = fails ? Failure.UNAVAILABLE : null;
    return this;
  }

  /** Makes all requests fail with the given code. */
  public FakeReplica failing(Failure refusal) {
    failing = refusal;
    return this;
  }

  /** Sets whether the disk is full. */
  public FakeReplica full(boolean isFull) {
    full = isFull ? "a fake disk is full" : null;
    return this;
  }

  /** Stores a row, and blocks until it is written. */
  public FakeReplica with(ReplicaKey key, Row row) {
    real.store(key, row).toCompletableFuture().join();
    return this;
  }

  private static ClosedStamps closedStamps() {
    try {
      return ClosedStamps.of(new FakeDisk(1 << 20), Path.of("fake"), Ticker.system());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the replica's tombstone GC cutoffs. */
  public ClosedStamps closed() {
    return closed;
  }

  /** Returns a view of this replica that consults the given peers about old rows. */
  public RepairingReplica among(List<FakeReplica> others) {
    return among(others, RepairingReplica.Coverage.WHOLE);
  }

  /** Like {@link #among(List)}, for a node that may hold only part of the slice. */
  public RepairingReplica among(List<FakeReplica> others, RepairingReplica.Coverage part) {
    return new RepairingReplica(
        real, key -> new RepairingReplica.Others(List.copyOf(others), 2), closed, slice -> part);
  }

  /** Returns a view of this replica that repairs corrupt rows from the given peers. */
  public RepairingReplica repairingFrom(RepairingReplica.Others others) {
    return new RepairingReplica(
        real, key -> others, closed, slice -> RepairingReplica.Coverage.WHOLE);
  }

  /** Places the replica in another region. */
  public FakeReplica distant(long millis) {
    distanceNanos = Duration.ofMillis(millis).toNanos();
    return this;
  }

  @Override
  public long distanceNanos() {
    return distanceNanos;
  }

  public ReplicaWriter writer() {
    return writer;
  }

  @Override
  public boolean isReachable() {
    return reachable;
  }

  @Override
  public boolean hasRoomFor(Row row) {
    return real.hasRoomFor(row);
  }

  @Override
  public CompletionStage<Stored> store(ReplicaKey key, Row row) {
    return answer(() -> real.store(key, row));
  }

  @Override
  public CompletionStage<Optional<Row>> read(ReplicaKey key) {
    reads.incrementAndGet();
    return answer(() -> real.read(key));
  }

  @Override
  public CompletionStage<KeyRows> readAll(List<ReplicaKey> keys) {
    return answer(() -> real.readAll(keys));
  }

  @Override
  public @Nullable LeafRead leaf(ReplicaKey key, int bitsMax) {
    return reachable && failing == null && !mute ? real.leaf(key, bitsMax) : null;
  }

  @Override
  public CompletionStage<RowPage> page(PageRequest request) {
    return answer(() -> real.page(request));
  }

  @Override
  public CompletionStage<SliceSum> sum(int keyspaceIncarnation, int slice) {
    return answer(() -> real.sum(keyspaceIncarnation, slice));
  }

  @Override
  public CompletionStage<MerkleResponse> tree(MerkleRequest question) {
    return answer(() -> real.tree(question));
  }

  /** Creates the tombstone purge for this replica. */
  public Purge purge() {
    // The ticker is stopped, so that the purge is never throttled.
    return new Purge(
        closed,
        writer,
        real,
        NO_FOLDER,
        () -> 0,
        keyspace -> 0,
        PeerTimeout.of(Duration.ofSeconds(10)),
        () -> 0);
  }

  public PurgeParticipant purgeParticipant() {
    return new PurgeParticipant(
        closed, () -> false, writer, () -> Long.MAX_VALUE, Optional::empty, Runnable::run);
  }

  /** Returns the stored row, bypassing injected faults. */
  public Optional<Row> held(ReplicaKey key) {
    return new SliceRows(store).get(key);
  }

  private <T> CompletionStage<T> answer(Supplier<CompletionStage<T>> work) {
    Failure refusal = reachable ? failing : Failure.UNAVAILABLE;
    if (refusal != null) {
      return CompletableFuture.failedFuture(
          CapstanException.of(refusal, "a fake that does not answer"));
    }
    CompletionStage<T> done = work.get();
    if (!mute) {
      return done;
    }
    CompletableFuture<T> late = new CompletableFuture<>();
    synchronized (held) {
      held.add(() -> late.complete(done.toCompletableFuture().join()));
    }
    return late;
  }

  @Override
  public void close() {
    writer.close();
    store.close();
  }
}
