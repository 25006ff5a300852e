package io.capstan.server.coordinator.gateway;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.protocol.SnapshotRequests;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.Routing;
import io.capstan.server.coordinator.request.Scans;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.QueryRequest;
import io.capstan.v1.ScanKeyspaceRequest;
import io.capstan.v1.Transact;

/**
 * The conversion of scans and queries of a whole keyspace into transactions, which read one
 * snapshot of all shards.
 */
public final class SnapshotScans {
  private SnapshotScans() {}

  /** Returns true if a page with this header must be one snapshot. */
  static boolean areRequired(ClusterState state, OperationHeader header) {
    Keyspace keyspace = state.keyspace(header.getKeyspace(), 0);
    return state.supports(Feature.SNAPSHOT_READS)
        && SnapshotRequests.supports(keyspace)
        && Routing.level(header, keyspace) == Level.LEVEL_STRONG;
  }

  /**
   * Returns the transaction that reads a page of a held snapshot, or throws if there can be none.
   */
  public static Operation held(ClusterState state, ScanKeyspaceRequest request) {
    SnapshotRequests.requireSupported(state.keyspace(request.getHeader().getKeyspace(), 0));
    state.require(Feature.SNAPSHOT_READS);
    KeyspaceScan.requireWhole(request.getScan());
    return held(
        request.getHeader(),
        SnapshotRequests.scan(request.getScan(), request.getReverse())
            .setSnapshot(request.getSnapshot())
            .setProvisional(request.getProvisional()),
        request.getHoldMillis());
  }

  /** Like {@link #held(ClusterState, ScanKeyspaceRequest)}, for a query. */
  public static Operation held(ClusterState state, QueryRequest request) {
    state.require(Feature.INDEXES);
    return held(
        request.getHeader(),
        SnapshotRequests.query(request.getQuery())
            .setSnapshot(request.getSnapshot())
            .setProvisional(request.getProvisional()),
        request.getHoldMillis());
  }

  private static Operation held(OperationHeader header, Transact.Builder read, int holdMillis) {
    if (header.getLevel() != Level.LEVEL_UNSPECIFIED && header.getLevel() != Level.LEVEL_STRONG) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT, "a snapshot is always taken at level STRONG; omit the level");
    }
    return SnapshotRequests.operation(
        read.setHoldMillis(read.getSnapshot().isEmpty() ? holdMillis : 0));
  }

  /** Returns the snapshot from which a {@link #held} page was read. */
  public static ByteString snapshot(ScanKeyspaceRequest request, Outcome outcome) {
    return snapshot(request.getSnapshot(), outcome);
  }

  /** Returns the snapshot of a page whose request named {@code sent}, which may be empty. */
  public static ByteString snapshot(ByteString sent, Outcome outcome) {
    ByteString returned = outcome.getTransact().getSnapshot();
    return returned.isEmpty() ? sent : returned;
  }

  /** Returns the transaction that reads the page of a scan or query from a new snapshot. */
  static OperationRequest latest(OperationRequest request) {
    Routing.checkStrong(request.header(), request.operation());
    return replace(request, SnapshotRequests.operation(Scans.asTransaction(request.operation())));
  }

  /** Replaces a scan with a transaction, which is routed by its first step instead. */
  static OperationRequest replace(OperationRequest scan, Operation transaction) {
    return Gateway.derive(
        scan, scan.header().toBuilder().clearShard().clearSlices().build(), transaction);
  }

  /** Converts a transaction's response into that of the scan that it replaced. */
  static OperationResponse asPage(OperationRequest scan, OperationResponse response) {
    return response.outcome().hasError()
        ? response
        : new OperationResponse(
            response.header(),
            Scans.outcome(SnapshotRequests.page(response.outcome()), scan.operation()));
  }
}
