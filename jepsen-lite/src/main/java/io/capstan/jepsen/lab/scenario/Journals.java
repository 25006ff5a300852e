package io.capstan.jepsen.lab.scenario;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.Admin;
import io.capstan.client.Conflicts;
import io.capstan.client.Keyspace;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import io.capstan.jepsen.cluster.Retried;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.load.LosingWrites;
import io.capstan.jepsen.lab.load.LosingWrites.Write;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Conflict;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The conflict journals of the EVENTUAL keyspace on all nodes of a cluster. Not thread-safe. */
final class Journals {
  private static final String KEYSPACE = "eventual";
  private static final String EVICTED = "capstan_eventual_conflicts_evicted_total";

  private final LabCluster cluster;
  private long evictedByKilled;

  Journals(LabCluster cluster) {
    this.cluster = cluster;
  }

  /** Enables a journal of the given capacity on each node and waits until all nodes have it. */
  void enable(int writes) {
    var request = AlterKeyspaceRequest.newBuilder().setName(KEYSPACE).setConflictJournal(writes);
    Admin admin = cluster.client().admin();
    var unused =
        Retried.get(
            "the conflict journal is enabled",
            () -> admin.alterKeyspace(request.build()).toCompletableFuture().join());
    var unusedToo = readAllJournals(); // a node refuses to list until it knows of the journal
  }

  /**
   * Kills a node after saving its eviction count, which resets on restart. Evictions just before
   * the kill are missed, which can only make the check stricter.
   */
  void kill(ServerProcess node) {
    evictedByKilled += cluster.metric(node, EVICTED);
    node.kill();
  }

  /**
   * Returns the writes that lost a conflict. Call after the replicas have converged. Reads rows,
   * journals and eviction counts in that order, which is the order in which a write moves, so that
   * a late hint cannot hide a write.
   */
  LosingWrites losers(Set<Write> acknowledged, List<String> keys) {
    Set<Write> holding = currentValues(keys);
    Set<Write> journalled = readAllJournals();
    return LosingWrites.of(
        acknowledged, holding, journalled, evictedByKilled + cluster.total(EVICTED));
  }

  private Set<Write> currentValues(List<String> keys) {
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

  /** Returns the union of all journals, retrying until every node responds. */
  private Set<Write> readAllJournals() {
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
