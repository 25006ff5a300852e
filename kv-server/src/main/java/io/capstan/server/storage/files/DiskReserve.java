package io.capstan.server.storage.files;

/**
 * The disk space that client writes must leave free for reads, deletes and writes already accepted.
 *
 * @param percent the reserve as a percentage of the disk
 * @param bytes the amount that the node may still write without accepting new requests; capped at a
 *     quarter of the disk
 */
public record DiskReserve(int percent, long bytes) {
  private static final int SMALL_DISK_DIVISOR = 4;

  /** Returns the reserve in bytes on a disk of the given size: the larger of the two limits. */
  public long of(long totalBytes) {
    // Use floating point, because the product may overflow a long.
    long share = (long) Math.ceil(totalBytes * (percent / 100.0));
    return Math.max(share, Math.min(bytes, totalBytes / SMALL_DISK_DIVISOR));
  }
}
