package io.capstan.jepsen.power;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * The content of a log after a power failure, if only some of its unsynced sectors reached the
 * disk. A disk writes each sector atomically, but in any order.
 *
 * @param kept the number of unsynced sectors that reached the disk
 * @param unsynced the number of all unsynced sectors
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record TornWrite(byte[] content, int kept, int unsynced) {
  static final int SECTOR_BYTES = 512;

  /**
   * Chooses the sectors that survive. Every byte of the result is the durable one, or else the one
   * that was written there.
   *
   * @param durable the file after all unsynced data was lost
   * @param written the file as its writer saw it
   * @return empty if nothing was lost, or if the writer did more than append or fill zeros
   */
  static Optional<TornWrite> of(byte[] durable, byte[] written, RandomGenerator random) {
    byte[] content = Arrays.copyOf(durable, Math.max(durable.length, written.length));
    List<Integer> unsynced =
        IntStream.iterate(0, at -> at < written.length, at -> at + SECTOR_BYTES)
            .filter(
                at -> !Arrays.equals(content, at, end(at, written), written, at, end(at, written)))
            .boxed()
            .toList();
    if (unsynced.isEmpty() || unsynced.stream().anyMatch(at -> overwrites(at, content, written))) {
      return Optional.empty();
    }
    List<Integer> kept = survivors(unsynced, random);
    int length = durable.length;
    for (int at : kept) {
      System.arraycopy(written, at, content, at, end(at, written) - at);
      length = Math.max(length, end(at, written));
    }
    // The new size of the file may reach the disk without the data.
    byte[] result = random.nextBoolean() ? content : Arrays.copyOf(content, length);
    return Optional.of(new TornWrite(result, kept.size(), unsynced.size()));
  }

  private static int end(int sector, byte[] file) {
    return Math.min(sector + SECTOR_BYTES, file.length);
  }

  private static boolean overwrites(int sector, byte[] durable, byte[] written) {
    return IntStream.range(sector, end(sector, written))
        .anyMatch(at -> durable[at] != 0 && durable[at] != written[at]);
  }

  /** Returns the start, the end, all but one, or a random half of the sectors. */
  private static List<Integer> survivors(List<Integer> sectors, RandomGenerator random) {
    int chosen = random.nextInt(sectors.size());
    return switch (random.nextInt(4)) {
      case 0 -> sectors.subList(0, chosen);
      case 1 -> sectors.subList(chosen, sectors.size());
      case 2 -> sectors.stream().filter(at -> !at.equals(sectors.get(chosen))).toList();
      default -> sectors.stream().filter(at -> random.nextBoolean()).toList();
    };
  }
}
