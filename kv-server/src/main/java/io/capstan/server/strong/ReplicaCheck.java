package io.capstan.server.strong;

import com.google.protobuf.ByteString;
import io.capstan.peer.v1.HashOfShardRequest;
import io.capstan.peer.v1.HashOfShardResponse;
import io.capstan.server.membership.ClusterState;
import io.capstan.server.replication.ReplicaRuntime;
import io.capstan.server.replication.rows.DigestMarks;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.Shard;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The periodic consistency check of STRONG shards, which compares replica digests taken at the same
 * log entry (protocols.md R15). A replica that differs from the majority is replaced with a
 * snapshot.
 *
 * <p>The leader periodically writes a mark. Each replica computes its digest at the mark, fetches
 * the other replicas' digests, and judges only itself.
 *
 * <p>Thread safety: {@link #run} is called by one thread; the other methods are safe for concurrent
 * use.
 */
public final class ReplicaCheck {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaCheck.class);

  private final String self;
  private final String clusterId;
  private final ShardCommands shards;
  private final PeerClient peers;
  private final ShardRestore restore;
  private final Duration interval;
  private final ReplicaRuntime runtime;
  private final LongAdder differences = new LongAdder();

  /** When each shard was last marked or first seen on this node, in nanoseconds. */
  private final Map<Integer, Long> marked = new HashMap<>();

  private final Map<Integer, Comparison> comparisons = new HashMap<>();

  /** The digests that a shard's other replicas have reported for one mark. */
  private record Comparison(long nonce, Map<String, ByteString> others) {}

  public ReplicaCheck(
      String self,
      String clusterId,
      ShardCommands shards,
      PeerClient peers,
      ShardRestore restore,
      Duration interval,
      ReplicaRuntime runtime) {
    this.self = self;
    this.clusterId = clusterId;
    this.shards = shards;
    this.peers = peers;
    this.restore = restore;
    this.interval = interval;
    this.runtime = runtime;
  }

  /** Returns the local digest at the requested mark, or an empty response if there is none. */
  public HashOfShardResponse answer(HashOfShardRequest request) {
    return shards
        .compared(request.getShard())
        .filter(compared -> compared.nonce() == request.getNonce())
        .map(compared -> HashOfShardResponse.newBuilder().setSha256(compared.digest().sha256()))
        .orElseGet(HashOfShardResponse::newBuilder)
        .build();
  }

  /** Returns how many times a local replica has differed from the others. */
  public long differences() {
    return differences.sum();
  }

  /** Writes the marks that are due and compares digests. Called periodically. */
  public void run(ClusterState state) {
    long now = runtime.ticker().nanos();
    for (Shard shard : state.shards()) {
      if (shard.getReplicasCount() < 2 || !shard.getReplicasList().contains(self)) {
        continue;
      }
      if (now - marked.computeIfAbsent(shard.getId(), first -> now) >= interval.toNanos()) {
        marked.put(shard.getId(), now);
        shards.compare(shard.getId(), runtime.random().nextLong());
      }
      shards.compared(shard.getId()).ifPresent(own -> compare(shard, own));
    }
  }

  private void compare(Shard shard, DigestMarks.Compared own) {
    Comparison comparison = comparisons.get(shard.getId());
    if (comparison == null || comparison.nonce() != own.nonce()) {
      comparison = new Comparison(own.nonce(), new ConcurrentHashMap<>());
      comparisons.put(shard.getId(), comparison);
    }
    List<String> others = shard.getReplicasList().stream().filter(id -> !id.equals(self)).toList();
    Map<String, ByteString> reported = comparison.others();
    if (reported.size() == others.size()) {
      return; // This mark has already been checked.
    }
    HashOfShardRequest request =
        HashOfShardRequest.newBuilder()
            .setClusterId(clusterId)
            .setShard(shard.getId())
            .setNonce(own.nonce())
            .build();
    for (String other : others) {
      if (!reported.containsKey(other)) {
        var unused =
            peers
                .hashOfShard(other, request)
                .thenAccept(answer -> onDigest(shard, own, other, answer.getSha256(), reported));
      }
    }
  }

  private void onDigest(
      Shard shard,
      DigestMarks.Compared own,
      String from,
      ByteString sha256,
      Map<String, ByteString> reported) {
    Map<String, ByteString> others;
    synchronized (reported) {
      if (sha256.isEmpty() || reported.putIfAbsent(from, sha256) != null) {
        return;
      }
      others = Map.copyOf(reported);
    }
    ByteString localHash = own.digest().sha256();
    int replicas = shard.getReplicasCount();
    Optional<String> source = majority(localHash, others, replicas);
    // Acts only on the response that completes the majority, not again on later ones.
    if (source.isPresent() && count(others, sha256) == replicas / 2 + 1) {
      differences.increment();
      LOG.error(
          "REPLICA_DIFFERS: the local replica of shard {} differs from the others after log entry"
              + " {}. Replacing it with a snapshot from node {}",
          shard.getId(),
          own.digest().position().index(),
          source.get());
      restore.replace(shard, source.get());
    } else if (isSplit(localHash, others, replicas)) {
      differences.increment();
      LOG.error(
          "REPLICA_DIFFERS: the replicas of shard {} differ after log entry {}, and no majority agrees. Determine which is correct, and replace the others with: kv admin rebuild",
          shard.getId(),
          own.digest().position().index());
    }
  }

  /** Returns a node that has the majority digest, if that digest differs from the local one. */
  static Optional<String> majority(ByteString own, Map<String, ByteString> others, int replicas) {
    return others.entrySet().stream()
        .filter(each -> !each.getValue().equals(own))
        .filter(each -> count(others, each.getValue()) > replicas / 2)
        .map(Map.Entry::getKey)
        .sorted()
        .findFirst();
  }

  /** Returns true if all replicas have reported their digests and no digest has a majority. */
  static boolean isSplit(ByteString own, Map<String, ByteString> others, int replicas) {
    return others.size() == replicas - 1
        && count(others, own) + 1 <= replicas / 2
        && majority(own, others, replicas).isEmpty();
  }

  private static long count(Map<String, ByteString> others, ByteString hash) {
    return others.values().stream().filter(hash::equals).count();
  }
}
