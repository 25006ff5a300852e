package io.capstan.server.eventual.quorum;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.merkle.Leaf;
import io.capstan.server.eventual.merkle.LeafRead;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The requests of one quorum read (quorums.md Q16). The first replica, normally the coordinator's
 * own, supplies rows and their Merkle leaves, which further replicas confirm. A request never waits
 * for the first response: without it, the request is a plain read. Thread-safe.
 */
final class ConfirmedRead {
  private final Confirmations confirmations;
  private final List<ReplicaKey> keys;
  private final AtomicBoolean hasBegun = new AtomicBoolean();

  // Written under this.
  private volatile @Nullable Basis basis;
  private boolean isReleased;

  /** The first replica's rows, each with the leaf that covers it, if one does. */
  private record Basis(KeyRows rows, List<@Nullable Leaf> leaves) {}

  ConfirmedRead(Confirmations confirmations, List<ReplicaKey> keys) {
    this.confirmations = confirmations;
    this.keys = keys;
  }

  /** Returns the equivalent of {@link Replica#read} for the only key. */
  CompletionStage<Optional<Row>> read(Replica replica) {
    ReplicaKey key = keys.get(0);
    if (!hasBegun.getAndSet(true)) {
      List<@Nullable LeafRead> leaves = readLeaves(replica);
      return replica
          .read(key)
          .thenApply(row -> {
            KeyRows rows = new KeyRows();
            rows.add(row.orElse(null));
            keep(rows, leaves);
            return row;
          });
    }
    Basis known = basis;
    Leaf leaf = known == null ? null : known.leaves().get(0);
    if (leaf == null) {
      confirmations.recordUnconfirmed(1);
      return replica.read(key);
    }
    return replica
        .confirm(key, leaf)
        .thenApply(response -> {
          confirmations.record(key.keyspaceIncarnation(), 1, response);
          return response.confirmed().get(0)
              ? Optional.ofNullable(firstRows().row(0))
              : response.others();
        });
  }

  /** Returns the equivalent of {@link Replica#readAll}. */
  CompletionStage<KeyRows> readAll(Replica replica) {
    if (!hasBegun.getAndSet(true)) {
      List<@Nullable LeafRead> leaves = readLeaves(replica);
      return replica
          .readAll(keys)
          .thenApply(rows -> {
            keep(rows, leaves);
            return rows;
          });
    }
    Basis known = basis;
    if (known == null || known.leaves().isEmpty()) {
      confirmations.recordUnconfirmed(keys.size());
      return replica.readAll(keys);
    }
    return replica
        .confirmAll(keys.subList(0, known.leaves().size()), known.leaves())
        .thenApply(this::merged);
  }

  private List<@Nullable LeafRead> readLeaves(Replica replica) {
    List<@Nullable LeafRead> leaves = new ArrayList<>(keys.size());
    for (ReplicaKey key : keys) {
      leaves.add(replica.leaf(key, confirmations.bitsMax(key)));
    }
    return leaves;
  }

  private synchronized void keep(KeyRows rows, List<@Nullable LeafRead> reads) {
    List<@Nullable Leaf> leaves = new ArrayList<>(rows.size());
    for (int i = 0; i < rows.size(); i++) {
      LeafRead read = reads.get(i);
      leaves.add(read != null && rows.has(i) && read.isValid() ? read.leaf() : null);
    }
    basis = isReleased ? null : new Basis(rows, leaves);
  }

  private KeyRows merged(Confirmation<KeyRows> response) {
    KeyRows first = firstRows();
    confirmations.record(keys.get(0).keyspaceIncarnation(), first.size(), response);
    if (response.confirmed().nextClearBit(0) >= first.size()) {
      return first;
    }
    KeyRows rows = new KeyRows();
    for (int i = 0, other = 0; i < first.size(); i++) {
      if (response.confirmed().get(i)) {
        rows.addFrom(first, i);
      } else {
        rows.addFrom(response.others(), other++);
      }
    }
    return rows;
  }

  private KeyRows firstRows() {
    Basis known = basis;
    if (known == null) {
      throw CapstanException.of(Failure.UNAVAILABLE, "the replica responded after the read ended");
    }
    return known.rows();
  }

  /** Drops the rows, which a replica that never responds must not keep on the heap. */
  synchronized void release() {
    isReleased = true;
    basis = null;
  }
}
