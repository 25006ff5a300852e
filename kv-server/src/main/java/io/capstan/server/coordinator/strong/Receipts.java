package io.capstan.server.coordinator.strong;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.LogFloor;
import io.capstan.log.v1.OwnershipRecord;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ReadPoint;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.session.SessionToken;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.Receipt;
import io.capstan.v1.SliceRange;
import java.util.List;

/**
 * A builder of response headers for STRONG keyspaces: the session token fragment and, on request, a
 * receipt, which contains only facts observed while serving the request.
 */
final class Receipts {
  private final ClusterState state;
  private final String self;
  private final OperationRequest request;
  private final ShardReplica replica;

  Receipts(ClusterState state, String self, OperationRequest request, ShardReplica replica) {
    this.state = state;
    this.self = self;
    this.request = request;
    this.replica = replica;
  }

  /** Builds the response to a write that this node proposed as leader and has applied. */
  OperationResponse written(Operation operation, SliceRange slices, CommandResult written) {
    WriteOutcome done =
        operation.hasDeleteRange()
            ? RangeDeletes.forSlices(operation.getDeleteRange(), slices, written.outcome())
            : written.outcome();
    return new OperationResponse(
        logged(written, written.outcome().getVersion()), StrongWrites.outcome(operation, done));
  }

  /** Builds the header for an applied command. The version is empty for a pack. */
  OutcomeHeader logged(CommandResult written, ByteString version) {
    var header =
        OutcomeHeader.newBuilder()
            .setSession(
                withFloors(
                    sessionFragment(written.position().index()),
                    written.outcome().getFloorsList()));
    if (request.header().getWantReceipt()) {
      header.setReceipt(
          common()
              .setLevelAsked(Level.LEVEL_UNSPECIFIED)
              .setLevelGiven(Level.LEVEL_STRONG)
              .setByLeader(true)
              .setLogIndex(Math.max(0, written.position().index()))
              .setTerm(written.position().term())
              .setVersion(version)
              .setPath(Receipt.Path.PATH_LOG));
    }
    return header.build();
  }

  /**
   * Builds the response to a read.
   *
   * @param given the consistency level served
   * @param index a log index at or after everything that the read saw
   * @param version the row's version, or empty if there is not exactly one row
   */
  OperationResponse read(
      ReadPoint point, Level given, long index, ByteString version, Outcome outcome) {
    var header = OutcomeHeader.newBuilder().setSession(sessionFragment(index));
    if (request.header().getWantReceipt()) {
      Receipt.Builder receipt =
          common()
              .setLevelAsked(request.header().getLevel())
              .setLevelGiven(given)
              .setByLeader(point.byLeader())
              .setLogIndex(Math.max(0, index))
              .setTerm(point.term())
              .setVersion(version)
              .addAllReplicas(point.replicas())
              .addAllRegions(regionsOf(point.replicas()))
              .setPath(path(point.path()))
              .setWaitedMicros(point.waitedMicros());
      point.stalenessBoundMillis().ifPresent(receipt::setStalenessBoundMillis);
      header.setReceipt(receipt);
    }
    return new OperationResponse(header.build(), outcome);
  }

  /**
   * Builds the response to a transaction without writes, whose primary had the given read point.
   */
  OperationResponse snapshot(ReadPoint point, SnapshotRunner.Result rows) {
    OperationResponse read =
        read(
            point,
            Level.LEVEL_STRONG,
            replica.log().visibleIndex(),
            ByteString.EMPTY,
            rows.outcome());
    return new OperationResponse(
        read.header().toBuilder()
            .setSession(withFloors(read.header().getSession(), rows.floors()))
            .build(),
        read.outcome());
  }

  /** Builds the response to a locking read, which has no receipt because it has no read point. */
  OperationResponse reserved(WriteOutcome rows) {
    Outcome.Builder outcome = StrongWrites.outcome(request.operation(), rows).toBuilder();
    if (outcome.hasTransact()) {
      outcome.getTransactBuilder().setContended(rows.getNumber() != 0);
    }
    return new OperationResponse(
        OutcomeHeader.newBuilder()
            .setSession(
                withFloors(sessionFragment(replica.log().visibleIndex()), rows.getFloorsList()))
            .build(),
        outcome.build());
  }

  /** Adds the other shards of a transaction to a session token fragment. */
  private ByteString withFloors(ByteString fragment, List<LogFloor> floors) {
    if (floors.isEmpty()) {
      return fragment;
    }
    SessionToken token = state.session(fragment);
    for (LogFloor floor : floors) {
      token = token.withStrong(floor.getLineage(), floor.getIndex());
    }
    return ByteString.copyFrom(token.toBytes());
  }

  /** Advances the header's session token, for a response with rows read at a later index. */
  OutcomeHeader upTo(OutcomeHeader header, long index) {
    return header.toBuilder().setSession(sessionFragment(index)).build();
  }

  private static Receipt.Path path(ReadPoint.Path path) {
    return switch (path) {
      case TERM_CHECK -> Receipt.Path.PATH_TERM_CHECK;
      case LOG -> Receipt.Path.PATH_LOG;
      case LOCAL -> Receipt.Path.PATH_LOCAL;
    };
  }

  /** Returns the sorted regions of those nodes that have one. */
  List<String> regionsOf(List<String> nodes) {
    return nodes.stream()
        .map(state::regionOf)
        .filter(region -> !region.isEmpty())
        .distinct()
        .sorted()
        .toList();
  }

  private Receipt.Builder common() {
    return Receipt.newBuilder()
        .setServedBy(self)
        .setServedIn(state.regionOf(self))
        .setShard(replica.shard().getId())
        .setEpoch(state.epoch());
  }

  /** Returns the session token fragment for a log index; empty if no entry has been applied. */
  private ByteString sessionFragment(long index) {
    if (index <= 0) {
      return ByteString.EMPTY;
    }
    OwnershipRecord ownership = replica.rows().ownership();
    return state.sessionAt(
        replica.shard().getLineage(),
        index,
        ownership == null ? List.of() : ownership.getFloorsList());
  }
}
