package io.capstan.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.ShardHistory;
import io.etcd.jetcd.api.ResponseHeader;
import java.util.concurrent.CompletionStage;
import java.util.zip.CRC32C;

/**
 * The shard that has etcd's keys.
 *
 * @param history reads are linearizable
 * @param local reads are this node's own, if it has a replica
 */
record Store(ShardHistory history, ShardHistory local, Keys keys, long clusterId, long memberId) {
  /** What etcd's clients know a node by. */
  static long memberId(String nodeId) {
    CRC32C hash = new CRC32C();
    hash.update(nodeId.getBytes(UTF_8));
    return 1L << 32 | hash.getValue(); // never 0, which is nobody
  }

  ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(clusterId)
        .setMemberId(memberId)
        .setRevision(revision)
        .build();
  }

  /** With the revision that this node knows. */
  CompletionStage<ResponseHeader> localHeader() {
    return local.revisions().thenApply(now -> header(now.getRevision()));
  }
}
