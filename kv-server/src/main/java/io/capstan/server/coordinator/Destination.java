package io.capstan.server.coordinator;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.Token;
import io.capstan.server.membership.ClusterState;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Shard;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The nodes that can serve a request.
 *
 * @param replicas the nodes that hold the request's rows
 * @param shard the request's shard, or null in an EVENTUAL keyspace
 * @param needsLeader whether followers always reject the request
 */
public record Destination(
    Keyspace keyspace, List<String> replicas, @Nullable Shard shard, boolean needsLeader) {
  /**
   * Locates a validated request.
   *
   * @throws CapstanException if the request does not fit this node's metadata
   */
  public static Destination of(ClusterState state, Request request) {
    OperationHeader header = request.header();
    Routing.checkCluster(state, request.context());
    Routing.checkKnown(state, request.context());
    Keyspace keyspace = state.keyspace(header.getKeyspace(), header.getKeyspaceIncarnation());
    boolean isWrite = StrongWrites.isWrite(request.operation());
    if (isWrite) {
      Routing.checkMode(header, keyspace);
    }
    if (keyspace.getMode() == Mode.MODE_EVENTUAL) {
      List<String> holders = state.holdersOfSlice(firstSlice(request.operation())).read();
      return new Destination(keyspace, holders, null, false);
    }
    Shard shard = Routing.shardOf(state, keyspace, request.operation());
    Routing.checkShard(header, keyspace, shard);
    Level level =
        header.getLevel() == Level.LEVEL_UNSPECIFIED
            ? keyspace.getOptions().getDefaultLevel()
            : header.getLevel();
    return new Destination(
        keyspace, shard.getReplicasList(), shard, isWrite || level == Level.LEVEL_STRONG);
  }

  private static int firstSlice(Operation operation) {
    ByteString key =
        operation.hasBatchGet() ? operation.getBatchGet().getKeys(0) : Routing.onlyKey(operation);
    if (key != null) {
      return Token.sliceOf(key.toByteArray());
    }
    if (Scans.of(operation).getSlicesCount() == 0) {
      throw CapstanException.of(Failure.INVALID_ARGUMENT, "the operation names no key or slice");
    }
    return Scans.of(operation).getSlices(0);
  }
}
