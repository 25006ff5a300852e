package io.capstan.server.strong.apply;

import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.Intent;
import io.capstan.server.core.TransactionTable;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;

/** The state of a replica's unfinished transactions, as published by its applier. Thread-safe. */
public final class PendingTransactions {
  private final LockQueue locks = new LockQueue();
  private final ReadViews readViews = new ReadViews();

  /** Sorted, because the hash of a message differs between JVMs, and simulations must repeat. */
  private final Map<AttemptId, CommitRecord> commits =
      new ConcurrentSkipListMap<>(
          Comparator.comparingLong(AttemptId::getBegun)
              .thenComparingLong(AttemptId::getNonce)
              .thenComparingInt(AttemptId::getPrimary));

  private volatile long lastIntent;
  private volatile long lastRemoval;

  public LockQueue locks() {
    return locks;
  }

  public ReadViews readViews() {
    return readViews;
  }

  public List<CommitRecord> commits() {
    return List.copyOf(commits.values());
  }

  /** See {@link TransactionTable#lastIntent}. */
  public long lastIntent() {
    return lastIntent;
  }

  /** Returns a log index after which no visible entry has removed a row or given one a TTL. */
  public long lastRemoval() {
    return lastRemoval;
  }

  /** Records such an entry before its rows are visible. */
  void removing(long index) {
    lastRemoval = index;
  }

  /** Replaces the published state with that of a table that was just restored. */
  void restored(TransactionTable table, long index) {
    TransactionTable.Changes stored = table.takeChanges();
    Map<AttemptId, Optional<Intent>> intents = new LinkedHashMap<>(stored.intents());
    locks.intents().forEach(intent -> intents.putIfAbsent(intent.getAttempt(), Optional.empty()));
    commits.clear();
    removing(Math.max(0, index));
    publish(new TransactionTable.Changes(intents, stored.commits()), table.lastIntent(), () -> {});
  }

  /** Publishes an entry's changes around the write that stores them. */
  void publish(TransactionTable.Changes changes, long latestIntent, Runnable write) {
    if (changes.intents().isEmpty()) {
      write.run();
    } else {
      locks.update(changes.intents(), write);
    }
    lastIntent = latestIntent;
    changes
        .commits()
        .forEach((attempt, commit) -> commits.compute(attempt, (id, old) -> commit.orElse(null)));
  }
}
