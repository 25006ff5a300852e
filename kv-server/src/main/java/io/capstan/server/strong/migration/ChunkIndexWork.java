package io.capstan.server.strong.migration;

import io.capstan.log.v1.MigrationStep.Item;
import io.capstan.server.core.index.IndexCommands;
import io.capstan.server.core.index.IndexWork;
import io.capstan.v1.Keyspace;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The work that migrated rows cause in the target's indexes. The target cannot refuse a chunk, so
 * the source limits it. Confined to the driver's thread.
 */
final class ChunkIndexWork {
  private final Map<Integer, Indexed> keyspaces = new HashMap<>();
  private boolean targetHasRows;

  private static final class Indexed {
    final long version;
    final IndexWork work;

    /** An upper bound for the entries of any row that the target has received. */
    long heaviest;

    Indexed(Keyspace keyspace, boolean targetHasRows) {
      version = keyspace.getIndexes().getVersion();
      work = IndexWork.of(IndexCommands.configure(keyspace).getConfigureIndexes());
      heaviest = targetHasRows ? (long) work.extractors().size() * IndexWork.ROW_MAX : 0;
    }
  }

  /** Notes that the target has rows from an earlier run. Call it before {@link #learn}. */
  void resume() {
    targetHasRows = true;
  }

  /** Adopts changed definitions. */
  void learn(List<Keyspace> current) {
    for (Keyspace keyspace : current) {
      Indexed known = keyspaces.get(keyspace.getIncarnation());
      if (keyspace.getIndexes().getIndexesCount() == 0) {
        keyspaces.remove(keyspace.getIncarnation());
      } else if (known == null || known.version != keyspace.getIndexes().getVersion()) {
        keyspaces.put(keyspace.getIncarnation(), new Indexed(keyspace, targetHasRows));
      }
    }
  }

  /**
   * Returns the work of an item that is about to be sent.
   *
   * @param isNew true if the target does not have the row, and so has no entries to remove
   */
  long of(Item item, boolean isNew) {
    targetHasRows = true;
    Indexed indexed = keyspaces.get(item.getKeyspaceIncarnation());
    if (indexed == null || !(item.hasRow() || item.hasAbsent())) {
      return 0;
    }
    long removed = isNew ? 0 : indexed.heaviest;
    long added = indexed.work.estimate(item.getKey(), item.getRow().getPayload());
    indexed.heaviest = Math.max(indexed.heaviest, added);
    return removed + added;
  }
}
