package io.capstan.server.strong.shard;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.peer.v1.StoredExport;
import io.capstan.peer.v1.TransferRequest;
import io.capstan.runtime.Ticker;
import io.capstan.server.bulk.ExportGoneException;
import io.capstan.server.bulk.ExportUnsupportedException;
import io.capstan.server.bulk.Exports;
import io.capstan.server.bulk.Imports;
import io.capstan.server.bulk.RemoteExport;
import io.capstan.server.log.LogPosition;
import io.capstan.server.observability.progress.LongOperations;
import io.capstan.server.observability.progress.Progress;
import io.capstan.server.observability.progress.Unit;
import io.capstan.server.storage.StoreException;
import io.capstan.v1.Store;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The download of STRONG snapshots into the staging area. The files of an interrupted download are
 * kept until it resumes, another snapshot replaces it, or its export has expired (raft-log.md R14).
 * Thread-safe; a shard has one transfer at a time.
 */
public final class SnapshotFetcher {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotFetcher.class);

  private final StagedSnapshots staged;
  private final Imports imports;
  private final LegacySnapshots legacy;
  private final LongOperations operations;
  private final Ticker ticker;

  /** The time at which each interrupted download stopped, by shard. */
  private final Map<Integer, Long> stoppedNanos = new ConcurrentHashMap<>();

  /** The shards whose download has failed, as opposed to being interrupted by a restart. */
  private final Set<Integer> failed = ConcurrentHashMap.newKeySet();

  /** The source of each rebuild that a restart interrupted. No leader will ask for these again. */
  private final Map<Integer, String> rebuilds = new ConcurrentHashMap<>();

  /** Creates a fetcher, and finds the downloads that a restart interrupted. */
  public SnapshotFetcher(
      StagedSnapshots staged,
      Imports imports,
      LegacySnapshots legacy,
      LongOperations operations,
      Ticker ticker)
      throws IOException {
    this.staged = staged;
    this.imports = imports;
    this.legacy = legacy;
    this.operations = operations;
    this.ticker = ticker;
    for (int shard : staged.recover()) {
      StoredExport source = staged.source(shard).orElseThrow();
      stoppedNanos.put(shard, ticker.nanos());
      if (ShardExporter.holdOf(source).getFollowing()) {
        rebuilds.put(shard, source.getManifest().getSource());
      }
    }
  }

  /** Returns the source of the shard's rebuild, if that has not been resumed since the restart. */
  Optional<String> interruptedRebuild(int shard) {
    return Optional.ofNullable(rebuilds.get(shard));
  }

  public boolean hasInterruptedRebuild() {
    return !rebuilds.isEmpty();
  }

  /** Blocks until the shard has a complete snapshot, and returns its last log position. */
  LogPosition fetch(SnapshotTransfer transfer) throws IOException {
    int shard = transfer.shard;
    forget(shard);
    try {
      transfer.requireReplica();
      // Reuse a snapshot that failed to install: it may be the shard's only data left on this node.
      Optional<LogPosition> done = staged.complete(shard);
      done = done.isPresent() ? done : resume(transfer);
      return done.isPresent() ? done.get() : start(transfer);
    } catch (InterruptedIOException stopping) {
      throw stopping;
    } catch (IOException | RuntimeException e) {
      // A replica that keeps following will purge the log from which its snapshot would continue.
      if (transfer.following
          || !transfer.hasReplica()
          || !imports.diskHasRoom()
          || staged.source(shard).isEmpty()) {
        discard(shard);
      } else {
        failed.add(shard);
        stoppedNanos.put(shard, ticker.nanos());
      }
      throw e;
    }
  }

  /** Finishes an interrupted download. Returns empty if a new snapshot is needed instead. */
  private Optional<LogPosition> resume(SnapshotTransfer transfer) throws IOException {
    StoredExport source = staged.source(transfer.shard).orElse(null);
    if (source == null) {
      return Optional.empty();
    }
    String node = source.getManifest().getSource();
    boolean sameNode = node.equals(transfer.from());
    // A rebuild must use the source that was chosen for it: another replica may have diverged.
    if (transfer.following && !(sameNode && ShardExporter.holdOf(source).getFollowing())) {
      return Optional.empty();
    }
    LOG.info("Resuming the snapshot of shard {} from node {}", transfer.shard, node);
    try {
      if (failed.remove(transfer.shard) && !sameNode) {
        imports.resume(source.getManifest()).probe(); // The last attempt has waited long enough.
      }
      return Optional.of(download(transfer, source));
    } catch (IOException e) {
      if (e instanceof InterruptedIOException
          || (sameNode && !(e instanceof ExportGoneException))) {
        throw e;
      }
      LOG.info("Cannot resume the snapshot of shard {}: {}", transfer.shard, e.getMessage());
      return Optional.empty();
    }
  }

  private LogPosition start(SnapshotTransfer transfer) throws IOException {
    LOG.info("Fetching a snapshot of shard {} from node {}", transfer.shard, transfer.from());
    ByteString subject = ShardExporter.subject(transfer.shard, transfer.following);
    var source =
        StoredExport.newBuilder().setRequest(TransferRequest.Open.newBuilder().setSubject(subject));
    try {
      source.setManifest(imports.open(transfer.from(), Store.STORE_STRONG, subject).manifest());
    } catch (ExportUnsupportedException earlierRelease) {
      return fetchRows(transfer);
    }
    discard(transfer.shard);
    staged.begin(transfer.shard, source.build());
    return download(transfer, source.build());
  }

  private LogPosition download(SnapshotTransfer transfer, StoredExport source) throws IOException {
    RemoteExport export = imports.resume(source.getManifest());
    transfer.count(export::receivedBytes);
    transfer.needsLog(ShardExporter.holdOf(source).toBuilder().clearFollowing().build());
    try (Progress progress = report(transfer, export.bytes())) {
      transfer.requireReplica(); // A later removal finds the staged files, and deletes them.
      export.download(staged.of(transfer.shard), progress);
    } catch (IOException e) {
      if (staged.source(transfer.shard).isEmpty()) {
        export.release();
      }
      throw e;
    }
    LogPosition last =
        staged.finish(
            transfer.shard, AppliedRecord.parseFrom(source.getManifest().getDescription()));
    export.release();
    return last;
  }

  private LogPosition fetchRows(SnapshotTransfer transfer) throws IOException {
    staged.begin(transfer.shard, StoredExport.getDefaultInstance());
    transfer.requireReplica();
    try (Progress progress = report(transfer, 0)) {
      transfer.count(() -> progress.report().getDone());
      return staged.finish(
          transfer.shard, legacy.fetch(transfer, staged.of(transfer.shard), progress::advance));
    }
  }

  private Progress report(SnapshotTransfer transfer, long bytes) {
    return operations.begin("snapshot", "shard " + transfer.shard, Unit.BYTES, bytes);
  }

  /**
   * Asks replicas to retain the log that follows the snapshot, because any of them may become
   * leader.
   */
  void holdLogs(SnapshotTransfer transfer, List<String> nodes) {
    TransferRequest.Hold hold = transfer.hold();
    if (hold != null && !transfer.following) {
      nodes.forEach(node -> imports.hold(node, hold));
    }
  }

  /**
   * Removes the interrupted downloads that have expired, or all of them if the disk needs the
   * space.
   */
  synchronized void expire() {
    stoppedNanos.forEach((shard, since) -> {
      try {
        if (ticker.nanos() - since > Exports.IDLE_MAX.toNanos() || !imports.diskHasRoom()) {
          discard(shard);
        }
      } catch (IOException | StoreException e) {
        LOG.warn("Cannot remove an incomplete snapshot of shard {}", shard, e);
      }
    });
  }

  private void discard(int shard) throws IOException {
    forget(shard);
    staged.source(shard).ifPresent(source -> imports.resume(source.getManifest()).release());
    staged.removeIncomplete(shard);
  }

  /** Exempts a download from {@link #expire}. */
  private synchronized void forget(int shard) {
    stoppedNanos.remove(shard);
    rebuilds.remove(shard);
  }
}
