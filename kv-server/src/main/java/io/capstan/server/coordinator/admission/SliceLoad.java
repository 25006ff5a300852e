package io.capstan.server.coordinator.admission;

import com.google.protobuf.ByteString;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.runtime.Ticker;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardUsage;
import io.capstan.v1.SliceRange;
import java.util.Arrays;
import java.util.function.Supplier;

/**
 * This node's rate of STRONG requests per slice, from the samples and with the window length of
 * {@link HotKeys}. Counting by slice keeps the figures valid across a split. Thread-safe.
 */
public final class SliceLoad {
  private final Supplier<ClusterState> cluster;
  private final Ticker ticker;

  // Guarded by this. The samples of each slice, followed by those for pinned keyspaces.
  private int[] current = emptyWindow();
  private int[] previous = emptyWindow();
  private long windowNanos;

  public SliceLoad(Supplier<ClusterState> cluster, Ticker ticker) {
    this.cluster = cluster;
    this.ticker = ticker;
    this.windowNanos = ticker.nanos();
  }

  /** Counts a sampled key, unless its keyspace is EVENTUAL or has been dropped. */
  public void count(String keyspaceName, ByteString key) {
    ClusterState state = cluster.get();
    if (state.hasKeyspace(keyspaceName) && !state.isEventual(keyspaceName)) {
      Keyspace keyspace = state.keyspace(keyspaceName, 0);
      int slice = ShardLayout.sliceOf(keyspace.getHashTags(), key.toByteArray());
      increment(ShardLayout.isPinned(keyspace) ? Token.SLICES + slice : slice);
    }
  }

  private synchronized void increment(int counter) {
    endWindowIfDue();
    current[counter]++;
  }

  /** Returns a shard's request rates in the last complete window. The sizes are not set. */
  public synchronized ShardUsage of(ShardLayout layout, Shard shard) {
    endWindowIfDue();
    SliceRange slices = SliceRanges.of(shard);
    SliceRange pinned = layout.initialSlices(shard.getId());
    ShardUsage.Builder usage = ShardUsage.newBuilder();
    long samples =
        Arrays.stream(
                previous, Token.SLICES + pinned.getFirst(), Token.SLICES + SliceRanges.end(pinned))
            .sum();
    for (int slice = slices.getFirst(); slice < SliceRanges.end(slices); slice++) {
      if (previous[slice] > 0) {
        usage.putSliceRates(slice, HotKeys.perSecond(previous[slice]));
        samples += previous[slice];
      }
    }
    return usage.setRequestRate(HotKeys.perSecond(samples)).build();
  }

  private void endWindowIfDue() {
    long windows = (ticker.nanos() - windowNanos) / HotKeys.WINDOW_NANOS;
    if (windows > 0) {
      previous = windows == 1 ? current : emptyWindow();
      current = emptyWindow();
      windowNanos += windows * HotKeys.WINDOW_NANOS;
    }
  }

  private static int[] emptyWindow() {
    return new int[2 * Token.SLICES];
  }
}
