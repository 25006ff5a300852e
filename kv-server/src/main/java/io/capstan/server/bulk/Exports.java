package io.capstan.server.bulk;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ExportManifest;
import io.capstan.peer.v1.StoredExport;
import io.capstan.peer.v1.TransferRequest;
import io.capstan.peer.v1.TransferResponse;
import io.capstan.runtime.Ticker;
import io.capstan.server.storage.StoreClosedException;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.rocksdb.RocksCheckpoint;
import io.capstan.v1.Store;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The source side of bulk transfers. An export is a set of key ranges in a checkpoint. It survives
 * restarts, until its receiver releases it, it expires, or the disk needs its space. Thread-safe.
 */
public final class Exports implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Exports.class);

  /** Long enough for the receiver's machine to reboot. */
  public static final Duration IDLE_MAX = Duration.ofMinutes(10);

  /** The idle time after which an export gives way to a full disk or to another export. */
  static final Duration IDLE_MAX_IN_SHORTAGE = Duration.ofSeconds(30);

  static final int OPEN_MAX = 16;
  private static final long RETAINED_BYTES_MAX = 16 << 20;
  private static final String PREFIX = "export-";

  private final String self;
  private final FileOps files;
  private final Path directory;
  private final Pace pace;
  private final Ticker ticker;
  private final RandomGenerator random;
  private final Map<Store, Exporter> exporters = new ConcurrentHashMap<>();
  private final Map<Long, LocalExport> exports = new ConcurrentHashMap<>();
  private boolean closed; // Guarded by this.

  /**
   * Loads the complete exports, and deletes the others.
   *
   * @param directory a directory on the stores' file system, which may have other entries too
   */
  public Exports(
      String self, FileOps files, Path directory, Pace pace, Ticker ticker, RandomGenerator random)
      throws IOException {
    this.self = self;
    this.files = files;
    this.directory = directory;
    this.pace = pace;
    this.ticker = ticker;
    this.random = random;
    for (LocalExport export : onDisk(files, directory)) {
      if (export.load()) {
        add(export);
      } else {
        export.delete();
      }
    }
  }

  /** Deletes the exports of a node that is not running. */
  public static void deleteAll(FileOps files, Path directory) throws IOException {
    for (LocalExport export : onDisk(files, directory)) {
      export.delete();
    }
  }

  private static List<LocalExport> onDisk(FileOps files, Path directory) throws IOException {
    files.createDirectories(directory);
    return files.list(directory).stream()
        .filter(name -> name.startsWith(PREFIX))
        .map(name -> new LocalExport(files, directory.resolve(name)))
        .toList();
  }

  /** Sets a store's exporter, and passes it the exports that have survived a restart. */
  public void register(Store store, Exporter exporter) {
    exporters.put(store, exporter);
    exports.forEach((id, export) -> {
      try {
        if (export.stored().getRequest().getStore() == store) {
          exporter.inUse(export.stored());
        }
      } catch (IOException e) {
        release(id);
      }
    });
  }

  /** Executes a receiver's request. Blocks for the disk and for the I/O budget. */
  public TransferResponse answer(TransferRequest request) {
    try {
      return switch (request.getStepCase()) {
        case OPEN -> open(request.getReceiver(), request.getOpen());
        case READ -> read(request.getRead());
        case HOLD -> {
          exporter(Store.STORE_STRONG).hold(request.getReceiver(), request.getHold());
          yield TransferResponse.getDefaultInstance();
        }
        case RELEASE -> {
          release(request.getRelease());
          yield TransferResponse.getDefaultInstance();
        }
        default ->
            throw CapstanException.of(Failure.VERSION_UNSUPPORTED, "unknown step of a transfer");
      };
    } catch (StoreClosedException e) {
      throw CapstanException.of(Failure.UNAVAILABLE, String.valueOf(e.getMessage()));
    } catch (IOException | StoreException e) {
      throw CapstanException.of(
          Failure.INTERNAL, "node %s cannot export its data: %s".formatted(self, e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw stopping();
    }
  }

  private synchronized TransferResponse open(String receiver, TransferRequest.Open request)
      throws IOException {
    if (closed) {
      throw stopping();
    }
    release(
        earlier -> earlier.getReceiver().equals(receiver) && earlier.getRequest().equals(request));
    requireSlot();
    long id = random.nextLong();
    StoredExport.Builder stored =
        StoredExport.newBuilder()
            .setReceiver(receiver)
            .setRequest(request)
            .setManifest(ExportManifest.newBuilder().setId(id).setSource(self));
    LocalExport export = new LocalExport(files, directory.resolve(PREFIX + Long.toHexString(id)));
    try {
      export.create(stored, exporter(request.getStore()));
    } catch (IOException | RuntimeException e) {
      export.delete();
      throw e;
    }
    add(export);
    return TransferResponse.newBuilder().setManifest(export.stored().getManifest()).build();
  }

  private void requireSlot() {
    if (exports.size() >= OPEN_MAX) {
      evict(export -> isIdle(export, IDLE_MAX_IN_SHORTAGE), "other transfers are waiting");
    }
    if (exports.size() >= OPEN_MAX) {
      throw CapstanException.of(
          Failure.OVERLOADED,
          "node %s is serving %d transfers; try again".formatted(self, OPEN_MAX));
    }
  }

  private void add(LocalExport export) {
    export.markUsed(ticker.nanos());
    exports.put(export.stored().getManifest().getId(), export);
  }

  private Exporter exporter(Store store) {
    Exporter exporter = exporters.get(store);
    if (exporter == null) {
      throw CapstanException.of(Failure.VERSION_UNSUPPORTED, "this node does not export " + store);
    }
    return exporter;
  }

  private TransferResponse read(TransferRequest.Read request)
      throws IOException, InterruptedException {
    LocalExport export = exports.get(request.getExport());
    if (export == null) {
      return TransferResponse.getDefaultInstance();
    }
    long start = ticker.nanos();
    export.markUsed(start);
    try {
      exporter(export.stored().getRequest().getStore()).inUse(export.stored());
      RocksCheckpoint.Page page =
          export.read(request.getFrom().toByteArray(), request.getTo().toByteArray());
      pace.after(page.entries().size(), ticker.nanos() - start);
      return TransferResponse.newBuilder()
          .setEntries(Chunks.of(page.entries()))
          .setNext(page.next())
          .build();
    } catch (IOException | StoreException e) {
      release(request.getExport()); // The store may be repaired, but its checkpoint never is.
      throw e;
    }
  }

  /**
   * Deletes expired exports. Called periodically. On a full disk, an active export that occupies
   * almost no space stays, because it may be moving data off this node.
   */
  public void expire(boolean diskIsFull) {
    evict(export -> isIdle(export, IDLE_MAX), "it has been idle for too long");
    if (diskIsFull) {
      evict(
          export ->
              isIdle(export, IDLE_MAX_IN_SHORTAGE) || export.retainedBytes() > RETAINED_BYTES_MAX,
          "disk space is low");
    }
  }

  private boolean isIdle(LocalExport export, Duration time) {
    return export.idleNanos(ticker.nanos()) > time.toNanos();
  }

  private void evict(Predicate<LocalExport> which, String reason) {
    exports.forEach((id, export) -> {
      if (which.test(export)) {
        LOG.warn(
            "Deleting the checkpoint of a transfer to node {}: {}",
            export.stored().getReceiver(),
            reason);
        release(id);
      }
    });
  }

  /** Deletes the matching exports, whose receivers must then start over. */
  public void release(Predicate<StoredExport> which) {
    exports.forEach((id, export) -> {
      if (which.test(export.stored())) {
        release(id);
      }
    });
  }

  private void release(long id) {
    LocalExport export = exports.remove(id);
    try {
      if (export != null) {
        export.delete();
      }
    } catch (IOException | StoreException e) {
      LOG.warn("Cannot delete the checkpoint of a transfer; it stays until a restart", e);
    }
  }

  private static CapstanException stopping() {
    return CapstanException.of(Failure.UNAVAILABLE, "this node is shutting down");
  }

  /** Closes the exports, and keeps them on disk. */
  @Override
  public synchronized void close() {
    closed = true;
    exports.values().forEach(LocalExport::close);
  }
}
