package io.capstan.client.shell.admin.conversion;

import io.capstan.client.routing.ClusterView;
import io.capstan.protocol.Conversions;
import io.capstan.ring.KeyspaceSize;
import io.capstan.ring.Token;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.KeyspaceLayout;
import io.capstan.v1.RegionLink;
import io.capstan.v1.Shard;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The estimated time, pause and disk space of a conversion.
 *
 * @param millis the total time, or empty if the keyspace's size is unknown
 * @param disks one entry for each node that responded and will hold rows
 */
record ConversionCosts(OptionalLong millis, long pauseMillis, List<Disk> disks) {
  private static final long ROWS_PER_SECOND = 30_000;
  private static final long BYTES_PER_SECOND = 20_000_000;
  private static final long SETUP_MILLIS = 1_000;
  private static final long PAUSE_MILLIS = 200;

  /** The steps of a pause that each wait for the farthest node. */
  private static final int PAUSE_ROUND_TRIPS = 5;

  /** The size of a batch, which waits for a round trip to the source and one to the target. */
  private static final long BATCH_BYTES = 1 << 20;

  /** The space of a row's version and expiry on disk. */
  private static final long ROW_OVERHEAD_BYTES = 24;

  /** The default of storage-disk-reserve, below which a node refuses writes. */
  private static final double DISK_RESERVE = 0.05;

  /**
   * The space that a node needs for the second copy of its rows.
   *
   * @param freeBytes the space that the node can fill before it refuses writes
   */
  record Disk(String node, long neededBytes, long freeBytes) {
    boolean fits() {
      return freeBytes > 0 && neededBytes <= freeBytes;
    }
  }

  static ConversionCosts estimate(ConversionSurvey survey, KeyspaceLayout layout) {
    KeyspaceSize size = survey.size();
    long roundTripMillis =
        survey.statuses().values().stream()
                .flatMap(status -> status.getRegionLinksList().stream())
                .mapToLong(RegionLink::getRoundTripMicros)
                .max()
                .orElse(0)
            / 1000;
    long pause = PAUSE_MILLIS + PAUSE_ROUND_TRIPS * roundTripMillis;
    long copyBytes = copyBytes(survey, size);
    List<Disk> disks =
        survey.statuses().values().stream()
            .filter(status -> share(survey.view(), layout, status.getNodeId()) > 0)
            .map(
                status -> disk(status, share(survey.view(), layout, status.getNodeId()), copyBytes))
            .toList();
    return new ConversionCosts(time(size, roundTripMillis, pause), pause, disks);
  }

  private static OptionalLong time(KeyspaceSize size, long roundTripMillis, long pauseMillis) {
    if (size.rows().isEmpty() || size.bytes().isEmpty()) {
      return OptionalLong.empty();
    }
    long bytes = size.bytes().getAsLong();
    long work = 1000 * size.rows().getAsLong() / ROWS_PER_SECOND + 1000 * bytes / BYTES_PER_SECOND;
    long waits = 2 * roundTripMillis * (bytes / BATCH_BYTES);
    return OptionalLong.of(SETUP_MILLIS + work + waits + pauseMillis);
  }

  /**
   * Returns the disk space of one copy of the rows. The estimate of the storage engine reflects
   * compression, but can be far too high for a small keyspace.
   */
  private static long copyBytes(ConversionSurvey survey, KeyspaceSize size) {
    KeyspaceLayout old = Conversions.layoutOf(survey.source());
    double copies =
        survey.statuses().keySet().stream().mapToDouble(id -> share(survey.view(), old, id)).sum();
    long stored = copies == 0 ? 0 : (long) ((size.diskBytes() - size.feedBytes()) / copies);
    if (size.rows().isEmpty() || size.bytes().isEmpty()) {
      return stored;
    }
    long overhead = size.rows().getAsLong() * ROW_OVERHEAD_BYTES;
    long logical = size.bytes().getAsLong();
    return overhead + (logical < BATCH_BYTES || stored == 0 ? logical : Math.min(stored, logical));
  }

  private static Disk disk(GetNodeStatusResponse status, double share, long copyBytes) {
    long free = status.getDiskFreeBytes() - (long) (DISK_RESERVE * status.getDiskTotalBytes());
    return new Disk(
        status.getNodeId(),
        (long) (share * copyBytes),
        status.getWritesRefusedForDisk() ? 0 : Math.max(0, free));
  }

  /** Returns the fraction of a keyspace's rows that a node holds. */
  private static double share(ClusterView view, KeyspaceLayout layout, String node) {
    if (layout.getEventual()) {
      return view.toProto().getSliceReplicasList().stream()
              .filter(slice -> slice.getReplicasList().contains(node))
              .count()
          / (double) Token.SLICES;
    }
    List<Shard> shards = layout.getPinned() ? view.layout().initialShards() : view.shards();
    return shards.stream()
            .filter(shard -> shard.getReplicasList().contains(node))
            .mapToInt(Shard::getSlices)
            .sum()
        / (double) Token.SLICES;
  }

  /** Returns the node that would have the least space left. */
  Optional<Disk> tightest() {
    return disks.stream().min(Comparator.comparingLong(disk -> disk.freeBytes - disk.neededBytes));
  }
}
