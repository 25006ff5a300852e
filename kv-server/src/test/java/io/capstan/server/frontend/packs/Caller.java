package io.capstan.server.frontend.packs;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeySlices;
import io.capstan.ring.SliceRanges;
import io.capstan.server.frontend.packs.Request.Read;
import io.capstan.server.frontend.packs.Request.Write;
import io.capstan.server.testing.TestNode;
import io.capstan.session.SessionToken;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.Put;
import io.capstan.v1.Quorum;
import io.capstan.v1.RequestId;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;
import java.util.function.ToLongFunction;

/** A session with its own token, request ids and view of the shards. Not thread-safe. */
final class Caller {
  private final Map<Scope, RequestId.Builder> lastIds = new HashMap<>();
  private final Map<ByteString, ByteString> seen = new HashMap<>();
  private final List<Write> retriable = new ArrayList<>();
  private SessionToken token = SessionToken.empty(SessionToken.fingerprint(TestNode.CLUSTER));
  private List<Shard> shards = List.of();

  /** The rows of a deduplication session, which need not cover slices that a later merge adds. */
  private record Scope(long lineage, SliceRange slices) {
    Scope(Shard shard) {
      this(shard.getLineage(), SliceRanges.of(shard));
    }
  }

  /** Routes new requests by the given shards. Retries keep their route. */
  void learn(List<Shard> current, ToLongFunction<Shard> openSession) {
    shards = current;
    for (Shard shard : shards) {
      lastIds.computeIfAbsent(
          new Scope(shard),
          unused -> RequestId.newBuilder().setSession(openSession.applyAsLong(shard)));
    }
  }

  Write strongPut(Keyspace keyspace, Put put) {
    RequestId.Builder id = requireNonNull(lastIds.get(new Scope(shardOf(keyspace, put.getKey()))));
    id.setSequence(id.getSequence() + 1);
    return begin(keyspace, route(keyspace, put.getKey()).setRequestId(id), put);
  }

  Write eventualPut(Keyspace keyspace, Put put, Stamp stamp, Quorum quorum) {
    return begin(
        keyspace,
        route(keyspace, put.getKey())
            .setStamp(ByteString.copyFrom(stamp.toBytes()))
            .setQuorum(quorum),
        put);
  }

  private Write begin(Keyspace keyspace, OperationHeader.Builder route, Put put) {
    Write write = new Write(this, keyspace, route.build(), put);
    retriable.add(write);
    return write;
  }

  /** Returns a get that must reflect all that this session has seen of the key. */
  Read sessionGet(Keyspace keyspace, ByteString key) {
    var header = route(keyspace, key).setLevel(Level.LEVEL_SESSION);
    int incarnation = keyspace.getIncarnation();
    SessionToken fragment =
        header.hasShard()
            ? token.projectStrong(shardOf(keyspace, key).getLineage())
            : token.projectKey(incarnation, KeySlices.sessionHash(incarnation, key));
    header
        .setSession(ByteString.copyFrom(fragment.toBytes()))
        .setQuorum(header.hasShard() ? Quorum.QUORUM_UNSPECIFIED : Quorum.QUORUM_ONE);
    return new Read(this, keyspace, header.build(), key, seen.getOrDefault(key, ByteString.EMPTY));
  }

  /** Returns a get that must reflect every put that any session has seen. */
  Read latestGet(Keyspace keyspace, ByteString key, ByteString latest, boolean atFollowers) {
    var header = route(keyspace, key);
    if (header.hasShard()) {
      header.setLevel(Level.LEVEL_STRONG).setFollowerRead(atFollowers);
    } else {
      header.setLevel(Level.LEVEL_EVENTUAL).setQuorum(Quorum.QUORUM_ALL);
    }
    return new Read(this, keyspace, header.build(), key, latest);
  }

  /** Merges a response into the token as keyvalue.proto prescribes. */
  void saw(ByteString key, ByteString version, OutcomeHeader header) {
    seen.merge(key, version, BinaryOperator.maxBy(MapModel.VERSION_ORDER));
    if (!header.getSession().isEmpty()) {
      token = token.merge(SessionToken.parse(header.getSession().toByteArray()));
    }
    if (header.hasRowFloors() && !header.getRowFloors().getSettled() && !version.isEmpty()) {
      int incarnation = header.getRowFloors().getKeyspaceIncarnation();
      token =
          token.withStamp(
              incarnation,
              KeySlices.sessionHash(incarnation, key),
              (Stamp) Version.parse(version.toByteArray()));
    }
  }

  /** Returns the puts that this caller has not declared complete, even if they were answered. */
  List<Write> retriable() {
    return List.copyOf(retriable);
  }

  void forget(List<Write> writes) {
    retriable.removeAll(writes);
  }

  long firstIncomplete(OperationHeader route) {
    return retriable.stream()
        .map(Write::route)
        .filter(other -> other.getShard() == route.getShard())
        .map(OperationHeader::getRequestId)
        .filter(id -> id.getSession() == route.getRequestId().getSession())
        .mapToLong(RequestId::getSequence)
        .min()
        .orElseThrow();
  }

  private OperationHeader.Builder route(Keyspace keyspace, ByteString key) {
    var header =
        OperationHeader.newBuilder()
            .setKeyspace(keyspace.getName())
            .setKeyspaceIncarnation(keyspace.getIncarnation());
    if (keyspace.getMode() == Mode.MODE_STRONG) {
      Shard shard = shardOf(keyspace, key);
      header.setShard(shard.getId()).setSlices(SliceRanges.of(shard));
    }
    return header;
  }

  private Shard shardOf(Keyspace keyspace, ByteString key) {
    int slice = KeySlices.of(keyspace, key);
    return shards.stream()
        .filter(shard -> SliceRanges.contains(SliceRanges.of(shard), slice))
        .findAny()
        .orElseThrow();
  }
}
