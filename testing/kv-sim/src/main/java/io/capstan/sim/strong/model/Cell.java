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

  long liveAtNanos;
  long expiredAtNanos = Long.MAX_VALUE;

  Cell(String value, Call writer, long ttlMillis, long writtenNanos) {
    this.value = value;
    this.writer = writer;
    this.ttlMillis = ttlMillis;
    this.writtenNanos = writtenNanos;
  }

  boolean expires() {
    return ttlMillis > 0;
  }

  @Override
  public String toString() {
    return expires() ? value + " (TTL " + ttlMillis + " ms)" : value;
  }
}
