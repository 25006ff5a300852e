package io.capstan.server.replication.quorum.crdt;

import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.CrdtRows;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.replication.quorum.ForwardingReplica;
import io.capstan.server.replication.quorum.HintKeeper;
import io.capstan.server.replication.quorum.Replica;
import io.capstan.server.replication.quorum.ReplicaKey;
import io.capstan.server.replication.quorum.Stored;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Hinted handoff for CRDTs. A hint only names the row, and delivery sends this node's current
 * state. A stored update could otherwise surface long after its time, inside a hint with a recent
 * stamp, which folding must rule out (protocols.md Q10).
 */
public final class CrdtHints {
  private CrdtHints() {}

  /** Returns a keeper that stores hints for CRDTs without their content. */
  public static HintKeeper keeper(HintKeeper hints) {
    return (node, key, row) ->
        hints.keep(node, key, row.isCrdt() ? CrdtRows.withoutContent(row) : row);
  }

  /** Returns a view of a hint's target that receives the local state in place of such a hint. */
  public static Replica target(Replica target, Replica local) {
    return new ForwardingReplica(target) {
      @Override
      public CompletionStage<Stored> store(ReplicaKey key, Row hint) {
        return hint.isCrdt()
            ? local
                .read(key)
                .thenCompose(
                    state ->
                        state.isPresent()
                            ? super.store(key, state.get())
                            : CompletableFuture.completedFuture(
                                new Stored(LastWriteWins.Fate.KNOWN, false)))
            : super.store(key, hint);
      }
    };
  }
}
