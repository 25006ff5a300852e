package io.capstan.server.cluster.load;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.ring.KeySlices;
import io.capstan.ring.ShardLayout;
import io.capstan.server.core.Row;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceLoad;
import io.capstan.v1.LoadFile;
import io.capstan.version.HybridTime;
import io.capstan.version.LogVersion;
import io.capstan.version.Stamp;

/**
 * The check that a file from a client has only well-formed rows of its keyspace and its shard or
 * slice.
 */
record RowCheck(Keyspace keyspace, ShardLayout layout, LoadFile file) {
  /** Returns the entry's row, or throws INVALID_ARGUMENT or LIMIT_EXCEEDED. */
  Row of(RowStore.Entry entry) {
    if (!RowKey.Kind.ROW.isKindOf(entry.key()) || entry.key().length <= RowKey.PREFIX_BYTES) {
      throw invalid("an entry that is not a row");
    }
    RowKey key = RowKey.parse(entry.key());
    if (key.keyspaceIncarnation() != keyspace.getIncarnation() || !isInDestination(key)) {
      throw invalid("a row of another keyspace, shard or slice");
    }
    try {
      Row row = RowCodec.decode(entry.key(), entry.value());
      Limits.checkKey(key.rest().size());
      Limits.checkValue(row.payload().size());
      if (row.flags() != 0 || !hasValidVersion(row)) {
        throw invalid("a row with flags or another version");
      }
      return row;
    } catch (CorruptRowException e) {
      throw invalid("a corrupt row");
    }
  }

  private boolean isInDestination(RowKey key) {
    int slice = KeySlices.of(keyspace, key.rest());
    return file.hasShard()
        ? key.shard() == file.getShard() && layout.shardOf(keyspace, slice).getId() == key.shard()
        : key.shard() == file.getSlice() && slice == key.shard();
  }

  /** Leaves the exact version of a STRONG row to the shard's state machine. */
  private boolean hasValidVersion(Row row) {
    return file.hasShard()
        ? row.version() instanceof LogVersion
        : row.version().equals(stamp(keyspace.getLoad()));
  }

  /**
   * Returns the stamp of all EVENTUAL rows of a load, which precedes every write since its start.
   */
  static Stamp stamp(KeyspaceLoad load) {
    return new Stamp(HybridTime.ofMillis(load.getStartMillis()), 0, 0, 0);
  }

  static CapstanException invalid(String content) {
    return CapstanException.of(
        Failure.INVALID_ARGUMENT, "the file was not ingested, because it has " + content);
  }
}
