package io.capstan.server.coordinator;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.membership.ClusterState;
import io.capstan.session.ClusterIncarnation;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Quorum;
import io.capstan.v1.RequestContext;
import io.capstan.v1.Shard;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Request routing, and checks of the client's view of the cluster against this node's. */
final class Routing {
  private Routing() {}

  /** Checks the client's assumed mode: stamps are for EVENTUAL writes, request ids for STRONG. */
  static void checkMode(OperationHeader header, Keyspace keyspace) {
    boolean eventual = keyspace.getMode() == Mode.MODE_EVENTUAL;
    boolean stamped = !header.getStamp().isEmpty();
    if (eventual ? header.hasRequestId() : stamped) {
      throw CapstanException.of(
          Failure.EPOCH_STALE,
          "keyspace '%s' is %s: a write in it has a %s; refresh the view of the cluster"
              .formatted(
                  keyspace.getName(),
                  eventual ? "EVENTUAL" : "STRONG",
                  eventual ? "stamp" : "request id"));
    }
  }

  /**
   * Checks that the client mapped the key to the right shard. Otherwise it would send another
   * shard's session id, which this shard may have issued to a different client.
   */
  static void checkShard(OperationHeader header, Keyspace keyspace, Shard shard) {
    boolean matches =
        header.hasShard()
            ? header.getShard() == shard.getId()
            : header.getRequestId().getSession() == 0 || !keyspace.getHashTags();
    if (!matches) {
      throw CapstanException.of(
          Failure.EPOCH_STALE,
          "keyspace '%s' has hash tags, and the key is in shard %d; refresh the view of the cluster, or use a client that supports hash tags"
              .formatted(keyspace.getName(), shard.getId()));
    }
  }

  /** Rejects options that apply only to EVENTUAL keyspaces instead of ignoring them. */
  static void checkStrong(OperationHeader header, Operation operation) {
    if (header.getQuorum() != Quorum.QUORUM_UNSPECIFIED) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "a quorum applies only to EVENTUAL keyspaces; specify a level in a STRONG keyspace");
    }
    if (Scans.of(operation).getSlicesCount() > 0) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT, "a scan of a STRONG keyspace names a shard, not slices");
    }
  }

  static void checkCluster(ClusterState state, RequestContext context) {
    if (!state.formed()) {
      throw CapstanException.of(
          Failure.UNAVAILABLE, "this node has not formed or joined a cluster yet; try again");
    }
    String named = context.getClusterId();
    if (!named.isEmpty() && !named.equals(state.clusterId())) {
      throw CapstanException.of(
          Failure.WRONG_CLUSTER,
          "the request is for cluster %s, this node serves %s".formatted(named, state.clusterId()));
    }
    if (ClusterIncarnation.differ(context.getClusterIncarnation(), state.incarnation())) {
      throw CapstanException.of(
          Failure.WRONG_CLUSTER,
          "the request is for another cluster that is also named %s; create a new client to connect to this one"
              .formatted(state.clusterId()));
    }
  }

  /**
   * Returns true if the request needs a later epoch than this node has. Reads at level EVENTUAL
   * accept any state, and replicas of EVENTUAL keyspaces check the placement themselves.
   */
  static boolean isBehind(ClusterState state, Request request) {
    return Long.compareUnsigned(request.context().getEpoch(), state.epoch()) > 0
        && request.header().getLevel() != Level.LEVEL_EVENTUAL
        && !state.isEventual(request.header().getKeyspace());
  }

  /** Rejects a request that needs a later epoch than this node has. */
  static void checkEpoch(ClusterState state, Request request) {
    if (isBehind(state, request)) {
      checkKnown(state, request.context());
    }
  }

  /** Rejects any client whose epoch is later than this node's. */
  static void checkKnown(ClusterState state, RequestContext context) {
    if (Long.compareUnsigned(context.getEpoch(), state.epoch()) > 0) {
      throw CapstanException.of(
          Failure.EPOCH_STALE,
          "the request has cluster epoch %s, but this node is at epoch %d; try again"
              .formatted(Long.toUnsignedString(context.getEpoch()), state.epoch()));
    }
  }

  static Shard shardOf(ClusterState state, Keyspace keyspace, Operation operation) {
    ByteString key = onlyKey(operation);
    if (key != null) {
      return shardOf(state, keyspace, key);
    }
    return switch (operation.getKindCase()) {
      case BATCH_GET -> shardOfAll(state, keyspace, operation.getBatchGet().getKeysList());
      case BATCH_WRITE -> shardOfAll(state, keyspace, StrongWrites.keys(operation.getBatchWrite()));
      case SCAN, REVERSE_SCAN -> state.shard(Scans.of(operation).getShard());
      case OPEN_SESSION -> state.shard(operation.getOpenSession().getShard());
      case DELETE_RANGE -> state.shard(operation.getDeleteRange().getShard());
      case HISTORY_WRITE ->
          named(state, keyspace, operation, operation.getHistoryWrite().getShard());
      case HISTORY_READ -> named(state, keyspace, operation, operation.getHistoryRead().getShard());
      case READ_CHANGES -> named(state, keyspace, operation, operation.getReadChanges().getShard());
      default ->
          throw CapstanException.of(
              Failure.OPERATION_UNSUPPORTED, "this node does not support the operation");
    };
  }

  private static Shard shardOf(ClusterState state, Keyspace keyspace, ByteString key) {
    return state.shardOf(keyspace, key.toByteArray());
  }

  /** Returns true if the header names a shard, and all keys belong to it. */
  static boolean areInNamedShard(
      ClusterState state, Keyspace keyspace, OperationHeader header, List<ByteString> keys) {
    if (!header.hasShard() || state.shards().size() == 1) {
      return header.hasShard() && header.getShard() == 0;
    }
    return keys.stream()
        .allMatch(key -> shardOf(state, keyspace, key).getId() == header.getShard());
  }

  /** Returns the shard that the request names, after checking that its keys belong there. */
  private static Shard named(ClusterState state, Keyspace keyspace, Operation operation, int id) {
    Shard shard = state.shard(id);
    if (state.shards().size() > 1
        && HistoryWrites.keys(operation).stream()
            .anyMatch(key -> shardOf(state, keyspace, key).getId() != id)) {
      throw CapstanException.of(
          Failure.CROSS_SHARD,
          "the request is for shard %d, but has a key in another shard; give its keys the same {tag} in a keyspace with hash tags"
              .formatted(id));
    }
    return shard;
  }

  private static Shard shardOfAll(ClusterState state, Keyspace keyspace, List<ByteString> keys) {
    Shard first = shardOf(state, keyspace, keys.get(0));
    for (ByteString key : keys) {
      Shard shard = shardOf(state, keyspace, key);
      if (shard.getId() != first.getId()) {
        throw CapstanException.of(
            Failure.CROSS_SHARD,
            "the keys of the batch are in shards %d and %d; a batch is atomic only within one shard, so send one per shard"
                .formatted(first.getId(), shard.getId()));
      }
    }
    return first;
  }

  /** Returns the key of a single-row operation, or null for any other operation. */
  static @Nullable ByteString onlyKey(Operation operation) {
    return switch (operation.getKindCase()) {
      case GET -> operation.getGet().getKey();
      case PUT -> operation.getPut().getKey();
      case DELETE -> operation.getDelete().getKey();
      case COMPARE_AND_SET -> operation.getCompareAndSet().getKey();
      case INCREMENT -> operation.getIncrement().getKey();
      case TOUCH -> operation.getTouch().getKey();
      case GET_AND_SET -> operation.getGetAndSet().getKey();
      default -> null;
    };
  }
}
