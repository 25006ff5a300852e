package io.capstan.server.coordinator;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.OperationTraits;
import io.capstan.ring.KeySlices;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.Routing;
import io.capstan.server.coordinator.request.Scans;
import io.capstan.server.coordinator.strong.ShardAddress;
import io.capstan.server.metadata.ClusterState;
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
 * @param needsLeader whether followers reject the request, unless it is a follower read
 * @param header the header with which they serve the request
 */
public record Destination(
    Keyspace keyspace,
    List<String> replicas,
    @Nullable Shard shard,
    boolean needsLeader,
    OperationHeader header) {
  /**
   * Locates a validated request.
   *
   * @throws CapstanException if the request does not fit this node's metadata
   */
  public static Destination of(ClusterState state, OperationRequest request) {
    OperationHeader header = request.header();
    Keyspace keyspace = Routing.keyspace(state, request);
    boolean isWrite = OperationTraits.mutates(request.operation());
    if (isWrite) {
      Routing.checkMode(header, keyspace);
    }
    if (keyspace.getMode() == Mode.MODE_EVENTUAL) {
      List<String> holders = state.holdersOfSlice(firstSlice(keyspace, request.operation())).read();
      return new Destination(keyspace, holders, null, false, header);
    }
    ShardAddress address = ShardAddress.of(state, keyspace, request);
    Shard shard = address.single().shard();
    if (!address.isDirect()) {
      header = redirect(keyspace, request, address);
    } else if (!isWrite && keyspace.getHashTags() && !request.isRouted()) {
      // A thin client sends all floors. Without a shard, the read would be served as STRONG.
      header = header.toBuilder().setShard(shard.getId()).build();
    }
    boolean needsLeader =
        isWrite
            || request.operation().hasTransact()
            || Routing.level(header, keyspace) == Level.LEVEL_STRONG;
    return new Destination(keyspace, shard.getReplicasList(), shard, needsLeader, header);
  }

  /** Addresses a request to the shard to which its rows have migrated (sharding.md R21). */
  private static OperationHeader redirect(
      Keyspace keyspace, OperationRequest request, ShardAddress address) {
    var header =
        request.header().toBuilder()
            .setShard(address.single().shard().getId())
            .setSlices(address.single().slices());
    if (header.hasRequestId() && !header.getRequestId().hasShard()) {
      header.getRequestIdBuilder().setShard(address.named());
    }
    boolean needsFloor =
        !OperationTraits.mutates(request.operation())
            && Routing.level(request.header(), keyspace) == Level.LEVEL_SESSION;
    return (needsFloor && request.isRouted() ? header.setLevel(Level.LEVEL_STRONG) : header)
        .build();
  }

  private static int firstSlice(Keyspace keyspace, Operation operation) {
    ByteString key =
        operation.hasBatchGet()
            ? operation.getBatchGet().getKeys(0)
            : OperationTraits.onlyKey(operation);
    if (key != null) {
      return KeySlices.of(keyspace, key);
    }
    if (Scans.of(operation).getSlicesCount() == 0) {
      throw CapstanException.of(Failure.INVALID_ARGUMENT, "the operation names no key or slice");
    }
    return Scans.of(operation).getSlices(0);
  }
}
