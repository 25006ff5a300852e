package io.capstan.server.strong.migration;

import com.google.protobuf.ByteString;
import io.capstan.ring.ShardLayout;
import io.capstan.runtime.Ticker;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.progress.LongOperations;
import io.capstan.server.observability.progress.Progress;
import io.capstan.server.observability.progress.Unit;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.SpaceUsage;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a migration's two scans of its source, which copy and then delete the rows. It
 * counts bytes on disk, including the rows that stay. Confined to the driver's thread.
 */
public final class ScanProgress {
  private static final long INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

  private final Supplier<ClusterState> cluster;
  private final Supplier<RowStore> rows;
  private final LongOperations operations;
  private final Ticker ticker;

  private @Nullable Progress progress;
  private String kind = "";
  private long bytesLeft;
  private long measuredNanos;

  public ScanProgress(
      Supplier<ClusterState> cluster,
      Supplier<RowStore> rows,
      LongOperations operations,
      Ticker ticker) {
    this.cluster = cluster;
    this.rows = rows;
    this.operations = operations;
    this.ticker = ticker;
  }

  /** Records the position of a scan. Another kind of scan ends the previous one. */
  void reached(String kind, String subject, RowKey cursor) {
    long now = ticker.nanos();
    if (progress == null || !kind.equals(this.kind)) {
      end();
      long total = bytesFrom(new ShardKeys(cursor.shard()).row(0, ByteString.EMPTY));
      this.kind = kind;
      bytesLeft = Math.min(total, bytesFrom(cursor));
      measuredNanos = now;
      progress = operations.begin(kind, subject, Unit.BYTES, total);
      progress.skip(total - bytesLeft);
    } else if (now - measuredNanos >= INTERVAL_NANOS) {
      long left = Math.min(bytesLeft, bytesFrom(cursor));
      progress.advance(bytesLeft - left);
      bytesLeft = left;
      measuredNanos = now;
    }
  }

  private long bytesFrom(RowKey cursor) {
    byte[] from = cursor.toBytes();
    List<KeyRange> ranges =
        cluster.get().metadata().getKeyspacesList().stream()
            .filter(each -> each.getMode() == Mode.MODE_STRONG && !ShardLayout.isPinned(each))
            .map(each -> new ShardKeys(cursor.shard()).row(each.getIncarnation(), ByteString.EMPTY))
            .filter(prefix -> Arrays.compareUnsigned(from, prefix.toPrefixEndBytes()) < 0)
            .map(prefix ->
                new KeyRange(
                    Arrays.compareUnsigned(from, prefix.toBytes()) > 0 ? from : prefix.toBytes(),
                    prefix.toPrefixEndBytes()))
            .toList();
    // For a part of a shard, only the sum is meaningful.
    SpaceUsage usage = rows.get().space().usage(ranges);
    return usage.liveBytes() + usage.reclaimableBytes();
  }

  void end() {
    if (progress != null) {
      progress.close();
      progress = null;
    }
  }
}
