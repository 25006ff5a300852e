package io.capstan.server.strong.shard;

import com.google.protobuf.ByteString;
import io.capstan.peer.v1.HashOfShardRequest;
import io.capstan.peer.v1.HashOfShardResponse;
import io.capstan.runtime.Futures;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.strong.apply.DigestMarks;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.Shard;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The periodic consistency check of STRONG shards, which compares replica digests taken at the same
 * log entry (raft-log.md R15). A replica that differs from the majority or cannot be read is
 * replaced with a snapshot.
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
  private final CheckSchedule schedule;
  private final Executor disk;
  private final ReplicaRuntime runtime;
  private final LongAdder differences = new LongAdder();
  private final LongAdder unreadable = new LongAdder();

  private final Map<Integer, Comparison> comparisons = new HashMap<>();

  /** The digests that a shard's other replicas have reported for one mark. */
  private record Comparison(long nonce, Map<String, ByteString> others) {}

  /** Creates the check. Tasks on {@code disk} may block. */
  public ReplicaCheck(
      String self,
      String clusterId,
      ShardCommands shards,
      PeerClient peers,
      ShardRestore restore,
      CheckSchedule schedule,
      Executor disk,
      ReplicaRuntime runtime) {
    this.self = self;
    this.clusterId = clusterId;
    this.shards = shards;
    this.peers = peers;
    this.restore = restore;
    this.schedule = schedule;
    this.disk = disk;
    this.runtime = runtime;
  }

  /** Returns the local digest at the requested mark, or an empty response if there is none. */
  public HashOfShardResponse answer(HashOfShardRequest request) {
    return shards
        .compared(request.getShard())
        .filter(compared -> compared.nonce() == request.getNonce())
        .map(compared -> HashOfShardResponse.newBuilder().setSha256(digestOf(compared)))
        .orElseGet(HashOfShardResponse::newBuilder)
        .build();
  }

  /** Returns the digest or, for an unreadable replica, a value that no other replica reports. */
  private ByteString digestOf(DigestMarks.Compared compared) {
    return compared.sha256().orElseGet(() -> ByteString.copyFromUtf8("unreadable on " + self));
  }

  /** Returns how many times a local replica could not be read. */
  public long unreadable() {
    return unreadable.sum();
  }

  /** Returns how many times a local replica has differed from the others. */
  public long differences() {
    return differences.sum();
  }

  /** Writes the marks that are due and compares digests. Called periodically. */
  public void run(ClusterState state) {

    for (Shard shard : state.shards()) {
      if (!shard.getReplicasList().contains(self)) {
        continue;
      }

      shards.compared(shard.getId()).ifPresent(own -> compare(shard, own));
      if (schedule.tryStart(shard.getId())) {
        mark(shard.getId());
      }
    }
  }

  private void mark(int shard) {
    Futures.reportFailure(
        shards
            .compare(shard, runtime.random().nextLong())
            .thenAccept(written -> {
              if (!written) {
                schedule.cancel(shard);
              }
            }));
  }

  private void compare(Shard shard, DigestMarks.Compared own) {
    Comparison comparison = comparisons.get(shard.getId());
    if (comparison == null || comparison.nonce() != own.nonce()) {
      comparison = new Comparison(own.nonce(), new ConcurrentHashMap<>());
      comparisons.put(shard.getId(), comparison);
      schedule.finished(shard.getId());
      if (own.sha256().isEmpty()) {
        unreadable.increment();
      }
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
        Futures.onCompletion(
            peers.hashOfShard(other, request),
            (answer, failure) -> {
              if (failure == null) { // otherwise the next pass asks again
                onDigest(shard, own, other, answer.getSha256(), reported);
              }
            });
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
    ByteString localHash = digestOf(own);
    int replicas = shard.getReplicasCount();
    Optional<String> source = majority(localHash, others, replicas);
    // Acts only on the response that completes the majority, not again on later ones.
    if (source.isPresent() && count(others, sha256) == replicas / 2 + 1) {
      differences.increment();
      LOG.error(
          "REPLICA_DIFFERS: the local replica of shard {} differs from the others after log entry"
              + " {}. Replacing it with a snapshot from node {}",
          shard.getId(),
          own.position().index(),
          source.get());
      if (own.sha256().isPresent()) {
        restore.replace(shard, source.get());
      } else {
        disk.execute(() -> replaceUnreadable(shard, source.get()));
      }
    } else if (isSplit(localHash, others, replicas)) {
      differences.increment();
      LOG.error(
          "REPLICA_DIFFERS: the replicas of shard {} differ after log entry {}, and no majority agrees. Determine which is correct, and replace the others with: kv admin rebuild",
          shard.getId(),
          own.position().index());
    }
  }

  /** Starts the replacement, unless it would stop the replica and then fail. */
  private void replaceUnreadable(Shard shard, String source) {
    if (shards.isReplaceable(shard.getId())) {
      restore.replace(shard, source);
    } else {
      LOG.error(
          "REPLICA_UNREADABLE: a snapshot cannot repair shard {}. Replace this node's disk and run kv admin node rejoin",
          shard.getId());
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
