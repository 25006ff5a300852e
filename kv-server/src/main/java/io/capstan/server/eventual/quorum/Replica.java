package io.capstan.server.eventual.quorum;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.merkle.Leaf;
import io.capstan.server.eventual.merkle.LeafRead;
import io.capstan.server.eventual.merkle.MerkleRequest;
import io.capstan.server.eventual.merkle.MerkleResponse;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.observability.tracing.Span;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A coordinator's interface to the slice replicas on one node, local or remote.
 *
 * <p>If a stage fails, the row may or may not have been stored. Stages may complete on any thread,
 * and dependent stages must not block. Thread-safe.
 */
public interface Replica {
  /** Returns true if the replica currently appears able to respond. */
  boolean isReachable();

  /** Returns true if the replica is on this node. */
  default boolean isLocal() {
    return false;
  }

  /** Returns 0 in this node's region, and otherwise the round trip, which is at least 1. */
  default long distanceNanos() {
    return 0;
  }

  /** Returns true if the replica is in another region, so that requests should overlap. */
  default boolean isDistant() {
    return distanceNanos() > 0;
  }

  /** Returns true if the replica, reachable or not, appears to have disk space for the row. */
  default boolean hasRoomFor(Row row) {
    return true;
  }

  /** Stores a row unless the replica has a newer one. May be called on an event loop. */
  CompletionStage<Stored> store(ReplicaKey key, Row row);

  /**
   * Stores rows of one keyspace like {@link #store}, and returns their results in order. The stage
   * fails if any row fails.
   */
  default CompletionStage<List<Stored>> storeAll(List<ReplicaWrite> rows) {
    return Stored.ofEach(rows, write -> store(write.key(), write.row()));
  }

  /** Returns the row of a key, even if it is a tombstone or has expired. */
  CompletionStage<Optional<Row>> read(ReplicaKey key);

  /** Reads like {@link #read}, but may return a row that is not yet durable instead of waiting. */
  default CompletionStage<Optional<Row>> readUnsynced(ReplicaKey key) {
    return read(key);
  }

  /**
   * Returns the rows of keys of one keyspace, skipping those that cannot be returned at once and
   * those beyond {@link KeyRows#BYTES_MAX}. May be called on an event loop.
   */
  default CompletionStage<KeyRows> readAll(List<ReplicaKey> keys) {
    return CompletableFuture.completedFuture(new KeyRows());
  }

  /**
   * Reads a key's Merkle leaf at a depth of at most {@code bitsMax}, without blocking. Returns null
   * if the replica is remote, has no tree, or would not return the key's row at once.
   */
  default @Nullable LeafRead leaf(ReplicaKey key, int bitsMax) {
    return null;
  }

  /** Confirms that the replica has the same leaf for a key, or else reads like {@link #read}. */
  default CompletionStage<Confirmation<Optional<Row>>> confirm(ReplicaKey key, Leaf leaf) {
    var compared = Confirmation.compare(this, List.of(key), List.of(leaf));
    return compared.others().isEmpty()
        ? CompletableFuture.completedFuture(compared.with(Optional.empty()))
        : read(key).thenApply(compared::with);
  }

  /**
   * Confirms the keys for which the replica has the same leaf, and reads the others like {@link
   * #readAll}.
   */
  default CompletionStage<Confirmation<KeyRows>> confirmAll(
      List<ReplicaKey> keys, List<@Nullable Leaf> leaves) {
    var compared = Confirmation.compare(this, keys, leaves);
    return readAll(compared.others()).thenApply(compared::with);
  }

  /** Returns a page of rows in scan order, including tombstones and expired rows. */
  CompletionStage<RowPage> page(PageRequest request);

  /** Returns the digest of one slice of a keyspace. */
  CompletionStage<SliceSum> sum(int keyspaceIncarnation, int slice);

  /** Returns the Merkle tree digests of parts of a slice. */
  default CompletionStage<MerkleResponse> tree(MerkleRequest request) {
    return CompletableFuture.failedFuture(
        CapstanException.of(
            Failure.OPERATION_UNSUPPORTED, "this replica does not support Merkle trees"));
  }

  /** Returns the differences between this replica's rows and the caller's. */
  default CompletionStage<KnownRows.Others> others(KnownRows known) {
    return page(known.page()).thenApply(known::others);
  }

  /** Returns a view whose requests are traced as children of the given span. */
  default Replica under(Span parent) {
    return this;
  }
}
