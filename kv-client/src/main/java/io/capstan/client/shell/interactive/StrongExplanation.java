package io.capstan.client.shell.interactive;

import com.google.protobuf.ByteString;
import io.capstan.protocol.Feature;
import io.capstan.protocol.SnapshotRequests;
import io.capstan.ring.KeySlices;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.Token;
import io.capstan.session.SessionToken;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import java.util.List;
import java.util.stream.Collectors;

/** The {@code explain} output for a STRONG keyspace, which has one Raft group per shard. */
record StrongExplanation(
    Explanation to, RequestDescription request, Keyspace keyspace, SessionToken session) {

  void explain() {
    request.bytes().ifPresentOrElse(this::explainKey, this::explainScan);
  }

  private void explainKey(byte[] key) {
    ShardLayout layout = to.view().layout();
    Shard shard = layout.shardOf(keyspace, key);
    to.line(
        "key",
        "'%s' is in slice %d of %d, so in shard %d of %d",
        request.key(),
        KeySlices.of(keyspace, ByteString.copyFrom(key)),
        Token.SLICES,
        shard.getId(),
        layout.parts(keyspace).size());
    to.line("replicas", "%s; %s", to.nodes(shard.getReplicasList()), leads(shard));
    if (request.isWrite()) {
      explainWrite(shard);
    } else {
      explainRead(shard);
    }
  }

  private String leads(Shard shard) {
    return shard.getLeader().isEmpty()
        ? "no leader is known"
        : to.nodes(List.of(shard.getLeader())) + " leads";
  }

  private void explainWrite(Shard shard) {
    int replicas = shard.getReplicasCount();
    int majority = replicas / 2 + 1;
    explainLeaderContact(shard);
    to.line("level", "none: every write is linearizable");
    to.line(
        "quorum",
        "%d of %d replicas have it on disk before the answer; %d may be down",
        majority,
        replicas,
        replicas - majority);
  }

  private void explainRead(Shard shard) {
    Level level = Explanation.level(request, keyspace);
    if (level == Level.LEVEL_STRONG) {
      int replicas = shard.getReplicasCount();
      List<String> local = to.inRegion(request.region(), shard.getReplicasList());
      if (local.isEmpty() || local.contains(shard.getLeader())) {
        explainLeaderContact(shard);
      } else {
        to.line(
            "asks",
            "%s, in region %s, which checks with the leader",
            to.node(local.get(0)),
            request.region());
      }
      to.line("level", "strong: as of now");
      to.line(
          "quorum",
          "%d of %d replicas confirm that the leader still leads",
          replicas / 2 + 1,
          replicas);
      return;
    }
    explainReplicaContact(shard, level == Level.LEVEL_SESSION);
    to.line("level", "%s", guarantee(level, shard));
    to.line("quorum", "1: the replica that is asked answers alone");
  }

  private void explainLeaderContact(Shard shard) {
    if (shard.getLeader().isEmpty()) {
      to.line("asks", "%s, which redirects to the leader", to.node(shard.getReplicas(0)));
    } else {
      to.line("asks", "%s, because it leads", to.node(shard.getLeader()));
    }
  }

  private void explainReplicaContact(Shard shard, boolean leaderLast) {
    List<String> replicas = shard.getReplicasList();
    if (replicas.size() == 1) {
      to.line("asks", "%s, the only replica", to.node(replicas.get(0)));
      return;
    }
    String wanted = request.node().orElse("");
    if (replicas.contains(wanted)) {
      to.line("asks", "%s, as requested, then the others", to.node(wanted));
      return;
    }
    if (to.explainNearest(request.region(), replicas)) {
      return;
    }
    List<String> first =
        replicas.stream().filter(id -> !leaderLast || !id.equals(shard.getLeader())).toList();
    to.line(
        "asks",
        "%s%s",
        Explanation.anyOf(first.stream().map(to::node).toList()),
        first.size() == 1 ? "; then the leader" : ", the less busy of two; then the others");
  }

  private String guarantee(Level level, Shard shard) {
    return switch (level) {
      case LEVEL_BOUNDED ->
          "bounded: at most "
              + request.level().maxStaleness().map(bound -> bound.toMillis() + " ms").orElse("?")
              + " old, or refused";
      case LEVEL_EVENTUAL -> "eventual: whatever the replica has applied";
      default -> "session: " + floor(session.strongFloor(shard.getLineage()));
    };
  }

  private static String floor(long floor) {
    if (floor == SessionToken.READ_STRONG) {
      return "the session has no exact floor for this shard, so the leader answers";
    }
    return floor == 0
        ? "the session has seen nothing of this shard, so any state will do"
        : "a replica that has applied entry " + floor + ", which the session has seen";
  }

  private void explainScan() {
    SliceRange slices = ShardLayout.slicesOf(keyspace, request.scanned());
    List<Shard> shards =
        to.view().layout().parts(keyspace, slices).stream().map(ShardLayout.Part::shard).toList();
    Level level = Explanation.level(request, keyspace);
    to.line(
        "key",
        "%s: %d of %d shards take part",
        slices.getCount() == 1 ? "one tag" : "every key",
        shards.size(),
        to.view().shards().size());
    to.line(
        "leaders",
        "%s",
        shards.stream()
            .map(shard -> "shard " + shard.getId() + ": " + leads(shard))
            .collect(Collectors.joining(", ")));
    if (level == Level.LEVEL_STRONG
        && shards.size() > 1
        && SnapshotRequests.supports(keyspace)
        && Feature.SNAPSHOT_READS.isIn(to.view().toProto())) {
      to.line("asks", "one leader for each page, which reads the other leaders and merges by key");
      to.line("level", "strong: each page is one snapshot of all shards");
      return;
    }
    to.line(
        "asks",
        "%s of each shard, a page at a time, and merges by key",
        level == Level.LEVEL_STRONG ? "the leader" : "a replica");
    to.line("level", "%s for each page separately", Explanation.name(level));
  }
}
