package io.capstan.server.cluster.status;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.storage.SpaceUsage;
import io.capstan.v1.Compaction;
import io.capstan.v1.Keyspace;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The compactions that an operator requests, which run one at a time. Thread-safe. */
public final class RequestedCompactions {
  private static final Logger LOG = LoggerFactory.getLogger(RequestedCompactions.class);

  private final NodeSpace space;
  private final LongSupplier freeBytes;
  private final LongSupplier ids;
  private final Executor thread;
  private Compaction.Builder latest = Compaction.newBuilder();
  private boolean hasStarted;

  /**
   * Creates an idle instance.
   *
   * @param ids supplies ids that do not repeat after a restart
   * @param thread the single thread that runs all of the node's manual compactions
   */
  public RequestedCompactions(
      NodeSpace space, LongSupplier freeBytes, LongSupplier ids, Executor thread) {
    this.space = space;
    this.freeBytes = freeBytes;
    this.ids = ids;
    this.thread = thread;
  }

  /**
   * Starts compacting a keyspace or, for null, everything. If that compaction is already running,
   * returns it instead.
   *
   * @throws CapstanException UNAVAILABLE if a different compaction is running
   */
  synchronized Compaction start(@Nullable Keyspace keyspace) {
    String name = keyspace == null ? "" : keyspace.getName();
    if (!latest.getRunning()) {
      hasStarted = true;
      latest =
          Compaction.newBuilder()
              .setId(ids.getAsLong())
              .setKeyspace(name)
              .setRunning(true)
              .setBytesBefore(bytes(keyspace));
      thread.execute(() -> run(keyspace));
    } else if (!latest.getKeyspace().equals(name)) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "this node is already compacting %s; try again when it has finished"
              .formatted(
                  latest.getKeyspace().isEmpty()
                      ? "all keyspaces"
                      : "keyspace " + latest.getKeyspace()));
    }
    return latest.build();
  }

  /** Returns the running or most recent compaction since the node started. */
  synchronized Optional<Compaction> latest() {
    return hasStarted ? Optional.of(latest.build()) : Optional.empty();
  }

  private void run(@Nullable Keyspace keyspace) {
    String failure;
    try {
      boolean hadRoom = true;
      for (NodeSpace.StoreRanges inStore : space.storeRanges(keyspace)) {
        hadRoom &= inStore.store().space().compact(inStore.ranges(), freeBytes, this::advance);
      }
      failure = hadRoom ? "" : "the disk has too little free space for a compaction step";
    } catch (RuntimeException e) {
      LOG.warn("The requested compaction failed", e);
      failure = String.valueOf(e.getMessage());
    }
    finish(failure, bytes(keyspace));
  }

  private synchronized void advance(long bytes) {
    latest.setBytesDone(Math.min(latest.getBytesBefore(), latest.getBytesDone() + bytes));
  }

  private synchronized void finish(String failure, long bytesAfter) {
    latest.setRunning(false).setFailure(failure).setBytesAfter(bytesAfter);
  }

  private long bytes(@Nullable Keyspace keyspace) {
    SpaceUsage usage = space.usage(keyspace);
    return usage.liveBytes() + usage.reclaimableBytes();
  }
}
