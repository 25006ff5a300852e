package io.capstan.client.retry;

import com.google.protobuf.ByteString;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.session.InDoubtRows.Bucket;
import io.capstan.v1.BatchWrite;
import io.capstan.v1.Operation;
import io.capstan.v1.Transact;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The mapping of requests to the buckets of {@link io.capstan.client.session.InDoubtRows}. */
final class RowBuckets {
  private RowBuckets() {}

  static Stream<Bucket> readBy(Request request) {
    String keyspace = request.header().getKeyspace();
    Operation read = request.operation();
    return switch (read.getKindCase()) {
      case GET -> Stream.of(Bucket.of(keyspace, read.getGet().getKey()));
      case BATCH_GET ->
          read.getBatchGet().getKeysList().stream().map(key -> Bucket.of(keyspace, key));
      case SCAN, REVERSE_SCAN -> Stream.of(Bucket.anyOf(keyspace));
      default -> Stream.empty();
    };
  }

  /**
   * Returns the buckets that a transaction or a batch across shards writes; other requests have
   * none.
   */
  static Set<Bucket> writtenBy(Request request, @Nullable ClusterView view) {
    String first = request.header().getKeyspace();
    Set<Bucket> buckets = new HashSet<>();
    for (Transact.Step step : request.operation().getTransact().getStepsList()) {
      if (step.hasPut() || step.hasDelete()) { // the only writes of this client's transactions
        add(
            buckets,
            step.getKeyspace().isEmpty() ? first : step.getKeyspace(),
            step.hasPut() ? step.getPut().getKey() : step.getDelete().getKey());
      }
    }
    List<ByteString> batch =
        request.operation().getBatchWrite().getWritesList().stream().map(RowBuckets::key).toList();
    if (view != null
        && !view.isEventual(first)
        && batch.stream().map(key -> view.targetOf(first, key).number()).distinct().count() > 1) {
      batch.forEach(key -> add(buckets, first, key));
    }
    return buckets;
  }

  private static void add(Set<Bucket> buckets, String keyspace, ByteString key) {
    buckets.add(Bucket.of(keyspace, key));
    buckets.add(Bucket.anyOf(keyspace));
  }

  private static ByteString key(BatchWrite.Write write) {
    return switch (write.getKindCase()) {
      case PUT -> write.getPut().getKey();
      case DELETE -> write.getDelete().getKey();
      case COMPARE_AND_SET -> write.getCompareAndSet().getKey();
      case INCREMENT -> write.getIncrement().getKey();
      case KIND_NOT_SET -> ByteString.EMPTY;
    };
  }
}
