package io.capstan.client.retry;

import com.google.protobuf.ByteString;
import io.capstan.client.session.InDoubtRows.Bucket;
import io.capstan.protocol.OperationTraits;
import io.capstan.protocol.TransactSteps;
import io.capstan.ring.BatchKeys;
import io.capstan.v1.Operation;
import io.capstan.v1.Transact;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;

/** The mapping of requests to the buckets of {@link io.capstan.client.session.InDoubtRows}. */
final class RowBuckets {
  private RowBuckets() {}

  static Stream<Bucket> readBy(Request request) {
    String keyspace = request.header().getKeyspace();
    Operation read = request.operation();
    if (!OperationTraits.isRead(read)) {
      return Stream.empty();
    }
    return switch (OperationTraits.of(read).rows()) {
      case ONE, BATCH -> OperationTraits.keys(read).stream().map(key -> Bucket.of(keyspace, key));
      case RANGE, INDEXED -> Stream.of(Bucket.anyOf(keyspace));
      // A transaction is always served by leaders, and a history has no writes across shards.
      case STEPS, IN_SHARD, NONE -> Stream.empty();
    };
  }

  /** Returns the buckets that a transaction or batch writes. */
  static Set<Bucket> writtenBy(Request request) {
    String first = request.header().getKeyspace();
    Set<Bucket> buckets = new HashSet<>();
    for (Transact.Step step : request.operation().getTransact().getStepsList()) {
      if (TransactSteps.writes(step)) {
        add(buckets, TransactSteps.keyspace(request.header(), step), TransactSteps.key(step));
      }
    }
    BatchKeys.of(request.operation().getBatchWrite()).forEach(key -> add(buckets, first, key));
    return buckets;
  }

  private static void add(Set<Bucket> buckets, String keyspace, ByteString key) {
    buckets.add(Bucket.of(keyspace, key));
    buckets.add(Bucket.anyOf(keyspace));
  }
}
