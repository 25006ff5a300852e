package io.capstan.version;

import io.capstan.util.BigEndian;
import java.nio.ByteBuffer;

/**
 * The version of a row in an EVENTUAL keyspace, based on a hybrid logical clock. The writer assigns
 * it once per write and reuses it for retries, so that a retry is the same write whichever node
 * coordinates it.
 *
 * <p>Stamps are totally ordered by time, then writer id (as an unsigned 128-bit number), then
 * sequence.
 *
 * @param time the writer's hybrid time at the first attempt
 * @param writerHigh the upper half of the random 128-bit writer id, which each process generates
 * @param writerLow the lower half of the writer id
 * @param sequence the writer's non-negative write counter
 */
public record Stamp(HybridTime time, long writerHigh, long writerLow, long sequence)
    implements Version, Comparable<Stamp> {
  /** The number of bytes that {@link #write} produces, which excludes the kind byte. */
  public static final int BYTES = 4 * Long.BYTES;

  static final byte KIND = 2;

  public Stamp {
    if (sequence < 0) {
      throw new IllegalArgumentException("sequence " + sequence + " of a stamp is negative");
    }
  }

  /**
   * Reads the {@value #BYTES} bytes that {@link #write} wrote.
   *
   * @throws IllegalArgumentException if a field is out of range
   */
  public static Stamp read(ByteBuffer fields) {
    return new Stamp(
        new HybridTime(fields.getLong()), fields.getLong(), fields.getLong(), fields.getLong());
  }

  /** Writes the fields in big-endian order, without the kind byte. */
  public void write(ByteBuffer target) {
    target.putLong(time.value()).putLong(writerHigh).putLong(writerLow).putLong(sequence);
  }

  @Override
  public byte[] toBytes() {
    byte[] bytes = new byte[1 + BYTES];
    bytes[0] = KIND;
    BigEndian.putLong(bytes, 1, time.value());
    BigEndian.putLong(bytes, 1 + Long.BYTES, writerHigh);
    BigEndian.putLong(bytes, 1 + 2 * Long.BYTES, writerLow);
    BigEndian.putLong(bytes, 1 + 3 * Long.BYTES, sequence);
    return bytes;
  }

  static Stamp decode(byte[] bytes) {
    return new Stamp(
        new HybridTime(BigEndian.getLong(bytes, 1)),
        BigEndian.getLong(bytes, 1 + Long.BYTES),
        BigEndian.getLong(bytes, 1 + 2 * Long.BYTES),
        BigEndian.getLong(bytes, 1 + 3 * Long.BYTES));
  }

  @Override
  public int compareTo(Stamp other) {
    // Not a chain of comparators, whose shared lambdas the JIT compiler cannot inline.
    int order = time.compareTo(other.time);
    if (order == 0) {
      order = Long.compareUnsigned(writerHigh, other.writerHigh);
    }
    if (order == 0) {
      order = Long.compareUnsigned(writerLow, other.writerLow);
    }
    return order == 0 ? Long.compare(sequence, other.sequence) : order;
  }
}
