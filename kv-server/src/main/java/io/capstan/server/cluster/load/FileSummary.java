package io.capstan.server.cluster.load;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.LoadStep;
import io.capstan.server.core.Row;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.rocksdb.SstFile;
import io.capstan.version.Version;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The description and the expiry index of a shard's file, collected from its rows. Not thread-safe.
 */
final class FileSummary {
  /** The heap in which the expiry index is sorted. */
  private static final long INDEX_BYTES_MAX = 40 << 20;

  private static final int ENTRY_OVERHEAD_BYTES = 24;
  private static final byte[] NO_VALUE = {};

  private final LoadStep.Ingest.Builder summary = LoadStep.Ingest.newBuilder();
  private final List<byte[]> expiries = new ArrayList<>();
  private long indexBytes;
  private @Nullable Version version;

  void add(RowKey key, Row row) {
    if (version == null) {
      version = row.version();
      summary.setFirstKey(key.rest()).setVersion(ByteString.copyFrom(version.toBytes()));
    } else if (!version.equals(row.version())) {
      throw RowCheck.invalid("rows of different versions");
    }
    summary.setLastKey(key.rest()).setRows(summary.getRows() + 1);
    if (row.expiryMillis() != 0) {
      byte[] entry =
          new ShardKeys(key.shard())
              .expiry(key.keyspaceIncarnation(), row.expiryMillis(), key.rest())
              .toBytes();
      expiries.add(entry);
      indexBytes += entry.length + ENTRY_OVERHEAD_BYTES;
      if (indexBytes > INDEX_BYTES_MAX) {
        throw RowCheck.invalid("too many expiring rows");
      }
    }
  }

  /** Writes the expiry index, if any row expires, and returns the description. */
  LoadStep.Ingest finish(long bytes, Path index) {
    if (!expiries.isEmpty()) {
      expiries.sort(Arrays::compareUnsigned);
      try (SstFile file = new SstFile(index)) {
        expiries.forEach(entry -> file.add(entry, NO_VALUE));
        file.finish();
      }
      summary.setEarliestExpiryMillis(ShardKeys.expiryMillisOf(RowKey.parse(expiries.get(0))));
    }
    return summary.setBytes(bytes).build();
  }
}
