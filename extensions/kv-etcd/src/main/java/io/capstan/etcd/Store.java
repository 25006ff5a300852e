package io.capstan.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.ShardHistory;
import io.etcd.jetcd.api.ResponseHeader;
import java.util.concurrent.CompletionStage;
import java.util.zip.CRC32C;

/**
 * The shard that holds the etcd keys.
 *
 * @param history the shard with linearizable reads
 * @param local the shard with reads from this node's replica, if it has one
 */
record Store(ShardHistory history, ShardHistory local, Keys keys, long clusterId, long memberId) {
  static long memberId(String nodeId) {
    CRC32C hash = new CRC32C();
    hash.update(nodeId.getBytes(UTF_8));
    return 1L << 32 | hash.getValue(); // never 0, which means no member
  }

  ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(clusterId)
        .setMemberId(memberId)
        .setRevision(revision)
        .build();
  }

  /** Limits a requested revision to the highest that nodes accept, which is also in the future. */
  static long clamp(long revision) {
    return Math.min(revision, Long.MAX_VALUE - 1);
  }

  /** Returns a response header with the locally known revision. */
  CompletionStage<ResponseHeader> localHeader() {
    return local.revisions().thenApply(now -> header(now.getRevision()));
  }
}
