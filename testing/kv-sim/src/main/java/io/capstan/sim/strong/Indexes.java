package io.capstan.sim.strong;

import io.capstan.runtime.Futures;
import io.capstan.sim.strong.cluster.MetadataLog;
import io.capstan.sim.strong.model.Count;
import io.capstan.sim.strong.model.Index;
import io.capstan.sim.strong.model.Query;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** The indexes of a run: an operator's changes, and the final query of each. */
final class Indexes {
  enum Alteration {
    CREATE,
    DROP,
    DROP_AND_CREATE
  }

  private final StrongRun run;
  private final SplittableRandom random;
  private final Set<Named> dropped = new HashSet<>();
  private boolean querying;
  private boolean verified;

  private record Named(String keyspace, Index index) {}

  Indexes(StrongRun run, SplittableRandom random) {
    this.run = run;
    this.random = random;
  }

  void alter(Alteration kind, String keyspace, Index index) {
    MetadataLog metadata = run.cluster.metadata();
    if (kind != Alteration.CREATE && metadata.dropIndex(keyspace, index)) {
      run.verdict.count(Count.INDEX_DROPS);
      dropped.add(new Named(keyspace, index));
    }
    if (kind != Alteration.DROP && metadata.createIndex(keyspace, index)) {
      run.verdict.count(wasDropped(keyspace, index) ? Count.INDEX_REBUILDS : Count.INDEX_BUILDS);
    }
    // A real node tells the shards at once, so that builds usually overlap with the writes.
    if (random.nextInt(4) > 0) {
      run.events.after(
          TimeUnit.MILLISECONDS.toNanos(random.nextInt(2, 20)), run.cluster::runPeriodicTasks);
    }
  }

  private boolean wasDropped(String keyspace, Index index) {
    return dropped.contains(new Named(keyspace, index));
  }

  /** Queries all rows of every index, until that succeeds. Returns the work that is left. */
  Optional<String> verify(Application reader) {
    if (!verified && !querying) {
      querying = true;
      List<CompletionStage<Void>> queries = new ArrayList<>();
      for (String keyspace : Keys.KEYSPACES) {
        for (Index index : run.cluster.metadata().indexes(keyspace)) {
          queries.add(new Queries(reader, keyspace, Query.all(index), random).whole());
        }
      }
      Futures.reportFailure(
          reader
              .toleratingFaults(Application.allOf(queries).thenRun(() -> verified = true))
              .thenRun(() -> querying = false));
    }
    return verified ? Optional.empty() : Optional.of("an index refuses queries");
  }
}
