package io.capstan.faults;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.capstan.server.config.ConfigException;
import io.capstan.server.config.Fault;
import io.capstan.server.node.FaultProvider;
import io.capstan.server.node.Seams;
import io.capstan.server.node.Substitutes;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.strong.log.LogDisk;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.BiFunction;

/**
 * The fault {@code disk=FILE}, which makes the node's disk follow the condition in the file. The
 * number of affected operations is written to FILE{@code .hits} ({@link FaultyDisk}).
 *
 * <table>
 *   <caption>Supported conditions</caption>
 *   <tr><td>{@code full}</td><td>No space is free. Writes fail.</td></tr>
 *   <tr><td>{@code slow MILLIS}</td><td>Every sync takes MILLIS longer.</td></tr>
 *   <tr><td>{@code fsync-fails}</td><td>Writes succeed and syncs fail.</td></tr>
 *   <tr><td>empty or missing file</td><td>The disk is healthy.</td></tr>
 * </table>
 *
 * <p>The fault affects the free space that the node measures, EVENTUAL rows and hints (RocksDB's
 * write-ahead log), the node's own small files, and the syncs of all Raft logs including the
 * metadata group's. On a full disk, a Raft log fails just before its sync.
 *
 * <p>The fault does not affect files that RocksDB and Ratis write internally: STRONG rows, which
 * are durable through the Raft log and are flushed later; flushes of EVENTUAL rows out of RocksDB's
 * log; and Ratis's term and vote, the creation of a log segment, and the last sync of a closed
 * segment.
 *
 * <p>Written data is never lost, so a log entry or row whose sync failed may still be present after
 * a restart.
 */
public final class DiskFault implements FaultProvider {
  private static final String NAME = "disk";

  @Override
  public Optional<Seams> inject(Fault fault, Seams machine) {
    if (!fault.name().equals(NAME)) {
      return Optional.empty();
    }
    if (fault.argument().isEmpty()) {
      throw new ConfigException(
          "The fault disk requires a file with the disk's condition: disk=FILE.");
    }
    FaultyDisk disk = disk(Path.of(fault.argument()), machine);
    return Optional.of(
        machine.withFiles(new DiskFiles(machine.files(), disk)).with(new Storage(disk)));
  }

  private static FaultyDisk disk(Path file, Seams machine) {
    try {
      return new FaultyDisk(machine.ticker(), file, DiskFault::pause);
    } catch (IllegalStateException e) {
      throw new ConfigException("The fault disk cannot be injected: " + e.getMessage(), e);
    }
  }

  /** Sleeps, and returns early if the thread is interrupted. */
  private static void pause(long millis) {
    try {
      var unused = new CountDownLatch(1).await(millis, MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private record Storage(FaultyDisk disk) implements Substitutes {
    @Override
    public BiFunction<Path, RocksOptions, RowStore> eventualRows(
        BiFunction<Path, RocksOptions, RowStore> own) {
      return own.andThen(rows -> new DiskRows(rows, disk));
    }

    @Override
    public LogDisk logDisk(LogDisk own) {
      return new LogDisk() {
        @Override
        public void beforeSync() throws IOException {
          disk.sync();
          own.beforeSync();
        }

        @Override
        public void sync(FileChannel segment, boolean metadata) throws IOException {
          own.sync(segment, metadata);
        }
      };
    }
  }
}
