package io.capstan.server.storage;

/** The estimated on-disk size of live entries, and of deleted ones that await compaction. */
public record SpaceUsage(long liveBytes, long reclaimableBytes) {
  public static final SpaceUsage NONE = new SpaceUsage(0, 0);

  public SpaceUsage plus(SpaceUsage more) {
    return new SpaceUsage(liveBytes + more.liveBytes, reclaimableBytes + more.reclaimableBytes);
  }
}
