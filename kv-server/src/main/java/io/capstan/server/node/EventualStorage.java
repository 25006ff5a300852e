package io.capstan.server.node;

import io.capstan.error.CapstanException;
import io.capstan.protocol.Feature;
import io.capstan.server.eventual.merkle.TreeFile;
import io.capstan.server.eventual.replica.ClosedStamps;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.observability.progress.LongOperations;
import io.capstan.server.storage.IoBudget;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.files.DiskGuard;
import io.capstan.server.storage.files.Identity;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The on-disk state of a node's EVENTUAL replicas, and the limits on writing to it.
 *
 * @param completeness tracks whether the store has lost rows
 * @param closed the stamps up to which old rows are rejected
 * @param gcRefusal supplies an error while tombstone GC would prevent a downgrade to release 1
 * @param full supplies the reason why the disk cannot take more rows, or empty if it can
 * @param spareBytes supplies the free disk space beyond the reserve
 * @param diskFormat supplies the format with which the data directory is marked
 * @param operations lists the progress of long work on the store
 * @param diskBytes the capacity of the disk, or 0 if unknown
 */
record EventualStorage(
    RowStore rows,
    Completeness completeness,
    ClosedStamps closed,
    TreeFile trees,
    Supplier<Optional<CapstanException>> gcRefusal,
    Supplier<Optional<String>> full,
    LongSupplier spareBytes,
    IntSupplier diskFormat,
    LongOperations operations,
    long diskBytes,
    IoBudget ioBudget) {
  static EventualStorage of(NodeStorage storage, LongOperations operations) {
    DiskGuard disk = storage.disk();
    return new EventualStorage(
        storage.eventual(),
        storage.completeness(),
        storage.closed(),
        storage.trees(),
        () -> storage.downgradeGuard().refusal(Feature.TOMBSTONE_GC),
        () -> disk.admitsWrite() ? Optional.empty() : Optional.of(disk.refusal()),
        disk::spareBytes,
        storage.directory()::format,
        operations,
        disk.totalBytes(),
        storage.ioBudget());
  }

  /** Returns storage that is never full and is never downgraded. */
  static EventualStorage unlimited(
      RowStore rows, Completeness completeness, ClosedStamps closed, TreeFile trees) {
    return new EventualStorage(
        rows,
        completeness,
        closed,
        trees,
        Optional::empty,
        Optional::empty,
        () -> Long.MAX_VALUE,
        () -> Identity.FORMAT_MAX,
        new LongOperations(() -> 0),
        0,
        IoBudget.UNLIMITED);
  }

  boolean hasLostRows() {
    return completeness.loss().isPresent();
  }
}
