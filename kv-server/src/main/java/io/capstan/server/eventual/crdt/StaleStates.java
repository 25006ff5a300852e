package io.capstan.server.eventual.crdt;

import com.google.protobuf.ByteString;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.CrdtRows;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.eventual.replica.ReplicaWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The removal of old updates from the CRDTs of a slice that this node is giving up or receiving.
 * Such a node may have missed GC rounds. Replicas reject its old rows, but a merge would give an
 * old state a recent stamp, and so restore what they have forgotten (crdts.md Q10). Blocks the
 * caller.
 *
 * @param source a current replica, whose old updates take the place of this node's, or null if this
 *     node is giving up the slice. A receiving node may already count as a replica without knowing
 *     it
 */
public record StaleStates(
    Replica local, @Nullable Replica source, ReplicaWriter writer, PeerTimeout timeout) {
  /** Trims every state row of a slice to its updates since the slice's GC horizon. */
  public void trim(int incarnation, int slice, long horizonMillis)
      throws ReplicaLostException, InterruptedException {
    ByteString from = horizonMillis == 0 ? null : ByteString.EMPTY;
    while (from != null) {
      RowPage page =
          timeout.answer(local.page(PartPages.request(incarnation, slice, ByteString.EMPTY, from)));
      List<CompletionStage<?>> writes = new ArrayList<>();
      for (RowPage.Entry entry : page.rows()) {
        writes.add(
            trim(new ReplicaKey(incarnation, slice, entry.key()), entry.row(), horizonMillis));
      }
      for (CompletionStage<?> write : writes) {
        var unused = timeout.answer(write);
      }
      from = page.next();
    }
  }

  private CompletionStage<Void> trim(ReplicaKey key, @Nullable Row row, long horizonMillis) {
    Row recent = row == null || !row.isCrdt() ? null : CrdtRows.since(row, horizonMillis);
    if (row == null || recent == null || recent.equals(row)) {
      return CompletableFuture.completedFuture(null);
    }
    CompletionStage<Optional<Row>> current =
        source == null ? CompletableFuture.completedFuture(Optional.empty()) : source.read(key);
    return current
        .thenApply(found ->
            found.filter(Row::isCrdt).map(state -> CrdtRows.merge(recent, state)).orElse(recent))
        .thenCompose(
            trimmed -> writer.replace(key.toBytes(), row.version(), trimmed, Duration.ZERO))
        .thenCompose(done ->
            done.superseded()
                ? local
                    .read(key)
                    .thenCompose(changed -> trim(key, changed.orElse(null), horizonMillis))
                : CompletableFuture.completedFuture(null));
  }
}
