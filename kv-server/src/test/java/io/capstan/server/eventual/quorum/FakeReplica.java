package io.capstan.server.eventual.quorum;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Stamper;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.crdt.CrdtFolder;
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
 * A node's replicas on rows in memory, which can be out of reach, or take what is sent and not
 * answer. Safe for use by several threads.
 */
public final class FakeReplica implements Replica, AutoCloseable {
  /** The folder of a node that folds no slice. */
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
          ReplicaWriter.thread(),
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
  private final AtomicInteger reads = new AtomicInteger();
  private volatile @Nullable Failure failing;

  /** Seen from outside as one that cannot be reached; what it has it keeps. */
  public FakeReplica outOfReach(boolean out) {
    reachable = !out;
    return this;
  }

  /** It does what it is asked and says nothing. */
  public FakeReplica mute(boolean silent) {
    mute = silent;
    return this;
  }

  /** Ends muteness, and sends the responses that were held back. */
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

  /** How many questions it has heard while it was mute. */
  public int unanswered() {
    synchronized (held) {
      return held.size();
    }
  }

  /** It refuses everything, having seemed to be there. */
  public FakeReplica failing(boolean fails) {
    failing = fails ? Failure.UNAVAILABLE : null;
    return this;
  }

  /** It refuses everything so. */
  public FakeReplica failing(Failure refusal) {
    failing = refusal;
    return this;
  }

  /** Its disk has no room for more rows, or has it again. */
  public FakeReplica full(boolean isFull) {
    full = isFull ? "a fake disk is full" : null;
    return this;
  }

  /** Gives it a row, and returns when it has it. */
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

  /** Up to when it takes no rows. */
  public ClosedStamps closed() {
    return closed;
  }

  /** The same rows as the node has them that asks others about what is old. */
  public RepairingReplica among(List<FakeReplica> others) {
    return among(others, RepairingReplica.Part.WHOLE);
  }

  /** The same, of a node that may have a part of the slice alone. */
  public RepairingReplica among(List<FakeReplica> others, RepairingReplica.Part part) {
    return new RepairingReplica(
        real, key -> new RepairingReplica.Others(List.copyOf(others), 2), closed, slice -> part);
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

  /** What removes its rows. */
  public Purge purge() {
    // The ticker is stopped, so that the purge never rests.
    return new Purge(
        closed,
        writer,
        real,
        real,
        NO_FOLDER,
        () -> 0,
        PeerTimeout.of(Duration.ofSeconds(10)),
        () -> 0);
  }

  public PurgeParticipant purgeParticipant() {
    return new PurgeParticipant(
        closed, () -> false, writer, () -> Long.MAX_VALUE, Optional::empty, Runnable::run);
  }

  /** The row it holds, whatever it says to others. */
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
