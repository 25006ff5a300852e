package io.capstan.server.eventual.purge;

import io.capstan.server.core.Row;
import io.capstan.server.eventual.quorum.KeyRows;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import io.capstan.server.eventual.quorum.Stored;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The rows from after a GC cutoff that only some replicas of a slice have. Each may have replaced
 * an old row that the others never received, so the cutoff must wait for them (tombstones.md Q4).
 * Confined to one thread, which it blocks.
 */
final class RecentRows {
  private static final int BATCH_KEYS = 128;

  /** The rows that a batch read skips are of unknown size, so only a few are read at once. */
  private static final int SKIPPED_AT_ONCE = 2;

  /** The most keys to copy. Further ones are left to rate-limited hints and anti-entropy. */
  private static final int KEYS_MAX = 1_000;

  private static final long BYTES_MAX = 4 << 20;

  private final PeerTimeout timeout;
  private final Map<Replica, List<Copy>> bySource = new LinkedHashMap<>();
  private int keys;
  private long bytes;

  private record Copy(ReplicaKey key, List<Replica> targets) {}

  RecentRows(PeerTimeout timeout) {
    this.timeout = timeout;
  }

  /** Queues a row for copying, and returns false if there are too many. */
  boolean add(ReplicaKey key, Replica source, List<Replica> targets) {
    bySource.computeIfAbsent(source, unused -> new ArrayList<>()).add(new Copy(key, targets));
    return ++keys <= KEYS_MAX;
  }

  /** Copies the rows, and returns true if every replica now has them or later ones. */
  boolean copy() throws ReplicaLostException, InterruptedException {
    for (Map.Entry<Replica, List<Copy>> each : bySource.entrySet()) {
      List<Copy> rest = each.getValue();
      while (!rest.isEmpty()) {
        if (bytes > BYTES_MAX) {
          return false;
        }
        List<CompletionStage<Stored>> stores = new ArrayList<>();
        for (CompletionStage<Optional<Row>> read : readSome(each.getKey(), rest)) {
          Copy copy = rest.remove(0);
          Row row = timeout.answer(read).orElse(null);
          if (row == null) {
            return false;
          }
          bytes += row.payload().size();
          copy.targets().forEach(target -> stores.add(target.store(copy.key(), row)));
        }
        for (CompletionStage<Stored> store : stores) {
          var unused = timeout.answer(store);
        }
      }
    }
    return true;
  }

  /** Reads the rows of one or more of the first copies. */
  private List<CompletionStage<Optional<Row>>> readSome(Replica source, List<Copy> copies)
      throws ReplicaLostException, InterruptedException {
    List<ReplicaKey> batch = copies.stream().limit(BATCH_KEYS).map(Copy::key).toList();
    KeyRows rows = timeout.answer(source.readAll(batch));
    List<CompletionStage<Optional<Row>>> reads = new ArrayList<>();
    for (int i = 0, skipped = 0; i < batch.size() && skipped < SKIPPED_AT_ONCE; i++) {
      if (rows.has(i)) {
        reads.add(CompletableFuture.completedFuture(Optional.ofNullable(rows.row(i))));
      } else {
        reads.add(source.read(batch.get(i)));
        skipped++;
      }
    }
    return reads;
  }
}
