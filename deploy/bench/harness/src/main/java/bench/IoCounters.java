package bench;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Cumulative I/O on Linux. The disk figures cover the whole machine, because the kernel charges a
 * process a whole folio, of up to 2 MiB, for a small write.
 *
 * @param read the bytes that the servers' read calls returned, also from the page cache and sockets
 * @param diskRead the bytes read from disks
 * @param diskWritten the bytes written to disks
 * @param flushes the number of flush requests that the disks completed
 */
record IoCounters(long read, long diskRead, long diskWritten, long flushes) {
  private static final int SECTOR_BYTES = 512;

  // Columns of a block device's statistics. Flushes are counted since Linux 5.5.
  private static final int SECTORS_READ = 2;
  private static final int SECTORS_WRITTEN = 6;
  private static final int FLUSHES = 15;

  /** Reads the counters. Those that the kernel lacks are 0. */
  static IoCounters now(List<Long> serverPids) throws IOException {
    long read = 0;
    for (long pid : serverPids) {
      read += column(Path.of("/proc/" + pid + "/io"), 1); // rchar
    }
    return new IoCounters(
        read,
        SECTOR_BYTES * ofDisks(SECTORS_READ),
        SECTOR_BYTES * ofDisks(SECTORS_WRITTEN),
        ofDisks(FLUSHES));
  }

  IoCounters since(IoCounters earlier) {
    return new IoCounters(
        read - earlier.read,
        diskRead - earlier.diskRead,
        diskWritten - earlier.diskWritten,
        flushes - earlier.flushes);
  }

  IoCounters plus(IoCounters more) {
    return new IoCounters(
        read + more.read,
        diskRead + more.diskRead,
        diskWritten + more.diskWritten,
        flushes + more.flushes);
  }

  /** Counts hardware devices only, since a request to a volume is also a request to its disk. */
  private static long ofDisks(int column) throws IOException {
    Path devices = Path.of("/sys/block");
    if (!Files.isDirectory(devices)) {
      return 0;
    }
    long sum = 0;
    try (DirectoryStream<Path> disks =
        Files.newDirectoryStream(devices, device -> Files.exists(device.resolve("device")))) {
      for (Path disk : disks) {
        sum += column(disk.resolve("stat"), column);
      }
    }
    return sum;
  }

  private static long column(Path file, int index) throws IOException {
    String[] fields =
        (Files.isReadable(file) ? Files.readString(file) : "").strip().split("\\s+", -1);
    return index < fields.length ? Long.parseLong(fields[index]) : 0;
  }
}
