package io.capstan.sim.strong.model;

/**
 * One written value. Shards have different clocks, so the model does not predict when it expires.
 * It requires that some instant separates the calls that saw the value from those that missed it.
 */
final class Cell {
  final String value;
  final Call writer;
  final long ttlMillis;
  final long writtenNanos;

  private long liveAtNanos;
  private long expiredAtNanos = Long.MAX_VALUE;

  Cell(String value, Call writer, long ttlMillis, long writtenNanos) {
    this.value = value;
    this.writer = writer;
    this.ttlMillis = ttlMillis;
    this.writtenNanos = writtenNanos;
  }

  void seenLiveAt(long nanos) {
    liveAtNanos = Math.max(liveAtNanos, nanos);
  }

  void seenExpiredAt(long nanos) {
    expiredAtNanos = Math.min(expiredAtNanos, nanos);
  }

  long liveAtNanos() {
    return liveAtNanos;
  }

  long expiredAtNanos() {
    return expiredAtNanos;
  }

  boolean expires() {
    return ttlMillis > 0;
  }

  @Override
  public String toString() {
    return expires() ? value + " (TTL " + ttlMillis + " ms)" : value;
  }
}
