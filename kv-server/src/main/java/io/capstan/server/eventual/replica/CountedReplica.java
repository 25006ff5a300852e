package io.capstan.server.eventual.replica;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.merkle.LeafRead;
import io.capstan.server.eventual.merkle.MerkleRequest;
import io.capstan.server.eventual.merkle.MerkleResponse;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.quorum.ForwardingReplica;
import io.capstan.server.eventual.quorum.KeyRows;
import io.capstan.server.eventual.quorum.KnownRows;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaWrite;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.eventual.quorum.TracedReplica;
import io.capstan.server.observability.tracing.Span;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The view of the local replica used by all coordinators, which keeps it out of quorums while it
 * may be missing rows (repair.md Q5). In that state it rejects reads, and stores writes but
 * responds with {@link Failure#NOT_CAUGHT_UP}, which coordinators treat as no response.
 * Thread-safe.
 */
public final class CountedReplica extends ForwardingReplica {
  private final Replica local;
  private final Completeness completeness;

  public CountedReplica(Replica local, Completeness completeness) {
    super(local);
    this.local = local;
    this.completeness = completeness;
  }

  /** Returns true if a failure means that the row was stored but does not count toward a quorum. */
  public static boolean isStoredUncounted(Throwable failure) {
    return CapstanException.from(failure).failure() == Failure.NOT_CAUGHT_UP;
  }

  @Override
  public Replica under(Span parent) {
    return parent.isTraced() ? TracedReplica.forReplica(this, parent) : this;
  }

  @Override
  public CompletionStage<Stored> store(ReplicaKey key, Row row) {
    return super.store(key, row).thenApply(this::requireComplete);
  }

  @Override
  public CompletionStage<List<Stored>> storeAll(List<ReplicaWrite> rows) {
    return local.storeAll(rows).thenApply(this::requireComplete);
  }

  @Override
  public CompletionStage<Optional<Row>> read(ReplicaKey key) {
    return readIfComplete(() -> super.read(key));
  }

  @Override
  public CompletionStage<Optional<Row>> readUnsynced(ReplicaKey key) {
    return readIfComplete(() -> super.readUnsynced(key));
  }

  @Override
  public CompletionStage<KeyRows> readAll(List<ReplicaKey> keys) {
    return readIfComplete(() -> super.readAll(keys));
  }

  @Override
  public @Nullable LeafRead leaf(ReplicaKey key, int bitsMax) {
    LeafRead leaf = completeness.loss().isEmpty() ? super.leaf(key, bitsMax) : null;
    return completeness.loss().isEmpty() ? leaf : null;
  }

  @Override
  public CompletionStage<RowPage> page(PageRequest request) {
    return readIfComplete(() -> super.page(request));
  }

  /**
   * Fails during a loss, because two nodes that lost the same rows have equal digests and must not
   * appear repaired.
   */
  @Override
  public CompletionStage<SliceSum> sum(int keyspaceIncarnation, int slice) {
    return readIfComplete(() -> super.sum(keyspaceIncarnation, slice));
  }

  @Override
  public CompletionStage<MerkleResponse> tree(MerkleRequest request) {
    return readIfComplete(() -> super.tree(request));
  }

  @Override
  public CompletionStage<KnownRows.Others> others(KnownRows known) {
    return readIfComplete(() -> super.others(known));
  }

  /** Checks for a loss before and after the read, as a rebuild or salvage may run concurrently. */
  private <T> CompletionStage<T> readIfComplete(Supplier<CompletionStage<T>> read) {
    return completeness.loss().isPresent()
        ? CompletableFuture.failedFuture(refusal())
        : read.get().thenApply(this::requireComplete);
  }

  private <T> T requireComplete(T answer) {
    if (completeness.loss().isPresent()) {
      throw refusal();
    }
    return answer;
  }

  private static CapstanException refusal() {
    return CapstanException.of(
        Failure.NOT_CAUGHT_UP,
        "this node has lost rows and does not count toward quorums until it has rebuilt them");
  }
}
