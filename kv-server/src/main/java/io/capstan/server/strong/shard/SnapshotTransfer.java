package io.capstan.server.strong.shard;

import io.capstan.peer.v1.TransferRequest;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The state of one queued or running attempt to fetch a shard's snapshot. Thread-safe. */
final class SnapshotTransfer {
  final int shard;

  /** The source of a new snapshot. An interrupted one may be resumed from another node. */
  private volatile String from;

  /** True if the replica keeps following the log; false if it is stuck without the snapshot. */
  final boolean following;

  /** The log that the replica will need, or null until the snapshot's index is known. */
  private volatile TransferRequest.@Nullable Hold hold;

  private final BooleanSupplier replicaExists;
  private final List<LongSupplier> counters = new CopyOnWriteArrayList<>();

  SnapshotTransfer(int shard, String from, boolean following, BooleanSupplier replicaExists) {
    this.shard = shard;
    this.from = from;
    this.following = following;
    this.replicaExists = replicaExists;
  }

  String from() {
    return from;
  }

  void redirectTo(String node) {
    from = node;
  }

  TransferRequest.@Nullable Hold hold() {
    return hold;
  }

  void needsLog(TransferRequest.Hold log) {
    hold = log;
  }

  boolean hasReplica() {
    return replicaExists.getAsBoolean();
  }

  void requireReplica() throws IOException {
    if (!hasReplica()) {
      throw new IOException("the replica has been removed");
    }
  }

  void count(LongSupplier receivedBytes) {
    counters.add(receivedBytes);
  }

  long receivedBytes() {
    return counters.stream().mapToLong(LongSupplier::getAsLong).sum();
  }
}
