package io.capstan.server.eventual.purge;

import com.google.protobuf.ByteString;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.GcTimes;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.eventual.index.Due;
import io.capstan.server.eventual.index.DueRows;
import io.capstan.server.eventual.index.RowIndexes;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.MerkleTree;
import io.capstan.server.eventual.merkle.MerkleTrees;
import io.capstan.server.eventual.merkle.RowSummary;
import io.capstan.server.eventual.merkle.Subranges;
import io.capstan.server.eventual.quorum.KnownRows;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import io.capstan.server.eventual.quorum.RowPage;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One search for the rows of a slice that are due, which also recomputes the bounds of the slice's
 * tree. It follows the due index, and scans a slice that has none. Confined to one thread, which it
 * blocks.
 *
 * @param purgedMillis the time before which rows are removed and CRDTs folded
 * @param expiredMillis the time before which expired values are discarded
 */
record SliceSweep(KeyspaceSlice slice, MerkleTree tree, long purgedMillis, long expiredMillis) {
  /** A scan is proportional to the writes if at least one in this many rows has expired. */
  private static final int ROWS_PER_EXPIRED_MAX = 8;

  /** A receiver of rows without payloads. It may see a row twice, and rows that are not due. */
  interface Pages {
    void accept(List<RowPage.Entry> rows) throws ReplicaLostException, InterruptedException;
  }

  boolean isDue() {
    return tree.removableFromMillis() < purgedMillis || tree.expiresFromMillis() < expiredMillis;
  }

  /**
   * Reads the due index, and returns false if the slice must be scanned instead. Starting at the
   * tree's bounds skips the RocksDB tombstones of the entries that earlier sweeps deleted.
   *
   * @param trees supplies the summaries of rows, which save reading those that can be removed
   */
  boolean followIndex(RowIndexes indexes, MerkleTrees trees, Pages pages)
      throws ReplicaLostException, InterruptedException {
    Function<byte[], @Nullable Row> known = key -> headerIfRemovable(trees.summary(key));
    DueRows collectable =
        indexes.due(slice, Due.COLLECTABLE, tree.removableFromMillis(), purgedMillis, known);
    DueRows expiring =
        indexes.due(
            slice,
            Due.EXPIRING,
            tree.expiresFromMillis(),
            Math.max(purgedMillis, expiredMillis),
            known);
    for (DueRows rows : List.of(collectable, expiring)) {
      while (rows.hasNext()) {
        Optional<List<RowPage.Entry>> page = rows.next();
        if (page.isEmpty()) {
          return false;
        }
        pages.accept(page.get());
      }
    }
    tree.lowerBounds(
        Math.min(collectable.laterMillis(), expiring.laterMillis()), expiring.laterMillis());
    return true;
  }

  /** A removal needs only the row's times, whereas an expiry mark needs its exact stamp. */
  private @Nullable Row headerIfRemovable(@Nullable RowSummary summary) {
    Row header = summary == null ? null : summary.header();
    return header != null && isRemovable(header) ? header : null;
  }

  boolean isRemovable(Row row) {
    return LastWriteWins.removableFromMillis(row) < purgedMillis;
  }

  /** Reads all rows, and returns true if many of their values had expired. */
  boolean scan(Replica local, PeerTimeout timeout, Pages pages)
      throws ReplicaLostException, InterruptedException {
    long rows = 0;
    long expired = 0;
    ByteString from = ByteString.EMPTY;
    while (from != null) {
      RowPage page =
          timeout.answer(
              local.page(
                  KnownRows.page(
                      slice.keyspaceIncarnation(),
                      slice.slice(),
                      Subranges.ALL,
                      from,
                      ByteString.EMPTY)));
      rows += page.rows().size();
      expired += page.rows().stream().filter(entry -> hasExpired(entry.row())).count();
      pages.accept(page.rows());
      from = page.next();
    }
    return expired > 0 && rows <= ROWS_PER_EXPIRED_MAX * expired;
  }

  boolean hasExpired(Row row) {
    return GcTimes.expiresMillis(row) < expiredMillis;
  }

  /** Keeps a row within the tree's bounds, so that a later sweep finds it. */
  void keep(Row row) {
    tree.lowerBounds(GcTimes.collectableFromMillis(row), GcTimes.expiresMillis(row));
  }
}
