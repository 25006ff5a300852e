package io.capstan.jepsen.store.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.jepsen.cluster.Keyspaces;
import io.capstan.jepsen.cluster.Resharder;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The administrative side of a transactional workload: its keyspaces, the shard layout, and the
 * remaining intents. A separate client keeps the routing of the tested clients unaffected.
 * Thread-safe.
 */
final class TransactionProbe {
  static final String SECOND_KEYSPACE = "transactions";
  static final String TAGGED_KEYSPACE = "transactions-tagged";
  private static final long REFRESH_NANOS = 1_000_000_000L;

  private final CapstanClient admin;
  private final Ticker ticker;

  /** Null until the first transactional request. */
  private volatile @Nullable ClusterView view;

  private long refreshedNanos;

  TransactionProbe(CapstanClient admin, Ticker ticker) {
    this.admin = admin;
    this.ticker = ticker;
  }

  /** Creates the keyspaces on the first call. Later calls refresh the layout in the background. */
  synchronized void beforeRequest() {
    if (view == null) {
      Keyspaces.ensure(
          admin,
          SECOND_KEYSPACE,
          () ->
              admin
                  .admin()
                  .createKeyspace(
                      SECOND_KEYSPACE, Mode.MODE_STRONG, KeyspaceOptions.getDefaultInstance()));
      Keyspaces.ensure(
          admin,
          TAGGED_KEYSPACE,
          () ->
              admin
                  .admin()
                  .createTaggedKeyspace(TAGGED_KEYSPACE, KeyspaceOptions.getDefaultInstance()));
      view = new Resharder(admin).view();
      refreshedNanos = ticker.nanos();
    } else if (ticker.nanos() - refreshedNanos > REFRESH_NANOS) {
      refreshedNanos = ticker.nanos();
      // A refresh may fail under faults; the previous layout then stays in use.
      Futures.onCompletion(
          admin.cluster(),
          (latest, failure) -> {
            if (failure == null) {
              view = latest;
            }
          });
    }
  }

  boolean spansShards(List<byte[]> keys) {
    ClusterView known = Objects.requireNonNull(view);
    return keys.stream().map(ByteString::copyFrom).map(known::shardOf).distinct().count() > 1;
  }

  /** Returns true if no transaction was run, or if every node reports that it has no intent. */
  boolean areIntentsResolved(Stream<NodeMetrics> nodes) {
    return view == null
        || nodes.allMatch(
            node -> node.value("capstan_transaction_pending_intents").equals(Optional.of(0L)));
  }
}
