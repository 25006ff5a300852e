package io.capstan.jepsen.lab;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.Admin;
import io.capstan.client.Conflicts;
import io.capstan.client.Keyspace;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import io.capstan.jepsen.cluster.Retried;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.lab.Losers.Write;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Conflict;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The journals of conflicts that a cluster's nodes keep of the EVENTUAL keyspace.
 *
 * <p>Thread safety: for one thread.
 */
final class Journals {
  private static final String KEYSPACE = "eventual";
  private static final String EVICTED = "capstan_eventual_conflicts_evicted_total";

  private final LabCluster cluster;
  private long evictedByKilled;

  Journals(LabCluster cluster) {
    this.cluster = cluster;
  }

  /** Has each node keep so many lost writes, and waits until all know of it. */
  void begin(int writes) {
    var request = AlterKeyspaceRequest.newBuilder().setName(KEYSPACE).setConflictJournal(writes);
    Admin admin = cluster.client().admin();
    var unused =
        Retried.get(
            "the journal is on",
            () -> admin.alterKeyspace(request.build()).toCompletableFuture().join());
    var unusedToo = journalled(); // a node that knows of no journal refuses
  }

  /**
   * Kills a node, and keeps its count of evictions, which starts at 0 with each process. What it
   * evicts in the last moment is not counted, which can only make the judgement stricter.
   */
  void kill(ServerProcess node) {
    evictedByKilled += cluster.metric(node, EVICTED);
    node.kill();
  }

  /**
   * Finds what became of writes, once all nodes have the same rows. It reads in the order in which
   * a write moves, from row to journal to eviction, so that a late hint hides none.
   */
  Losers losers(Set<Write> acknowledged, List<String> keys) {
    Set<Write> holding = holding(keys);
    Set<Write> journalled = journalled();
    return Losers.of(acknowledged, holding, journalled, evictedByKilled + cluster.total(EVICTED));
  }

  private Set<Write> holding(List<String> keys) {
    Keyspace rows =
        cluster.client().keyspace(KEYSPACE).with(RequestOptions.DEFAULT.withQuorum(Quorum.ALL));
    Set<Write> holding = new HashSet<>();
    for (String key : keys) {
      Retried.get(key + " is read", () -> rows.get(key.getBytes(UTF_8)))
          .value()
          .ifPresent(value -> holding.add(new Write(key, new String(value.bytes(), UTF_8))));
    }
    return holding;
  }

  /** What any node has, as soon as all of them answer. */
  private Set<Write> journalled() {
    return Retried.get("all nodes list their journals", this::list);
  }

  private Set<Write> list() {
    Conflicts.Found found =
        cluster.client().conflicts(KEYSPACE).list(new byte[0], 0, 0).toCompletableFuture().join();
    if (!found.silent().isEmpty()) {
      throw found.silent().values().iterator().next();
    }
    Set<Write> writes = new HashSet<>();
    for (Conflict each : found.conflicts()) {
      writes.add(new Write(each.getKey().toStringUtf8(), each.getLost().getValue().toStringUtf8()));
    }
    return writes;
  }
}
