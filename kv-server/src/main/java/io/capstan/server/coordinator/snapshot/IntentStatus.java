package io.capstan.server.coordinator.snapshot;

import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.SnapshotCommand;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The evidence in a snapshot's views and windows of which intents had committed. Thread-safe. */
final class IntentStatus {
  private final Set<Integer> shards = ConcurrentHashMap.newKeySet();
  private final Map<AttemptId, CommitRecord> commits = new ConcurrentHashMap<>();
  private final Set<AttemptId> decidedInWindow = ConcurrentHashMap.newKeySet();

  /** Adds the commit records of a shard's view. */
  void addView(int shard, List<CommitRecord> records) {
    shards.add(shard);
    records.forEach(commit -> commits.put(commit.getAttempt(), commit));
  }

  /** Adds the attempts that a window has committed, possibly after the snapshot's instant. */
  void addWindow(List<AttemptId> decided) {
    decidedInWindow.addAll(decided);
  }

  /** Adds the status of a view's intents to a command for that view. */
  void addTo(SnapshotCommand.Builder command, List<AttemptId> intents) {
    for (AttemptId attempt : intents) {
      CommitRecord commit = commits.get(attempt);
      if (commit != null) {
        command.getDecisionsBuilder().addCommits(commit);
      } else if (!shards.contains(attempt.getPrimary()) || decidedInWindow.contains(attempt)) {
        command.getDecisionsBuilder().addUnknown(attempt);
      }
    }
  }

  /** Returns the commit records of those intents that have one. */
  List<CommitRecord> commitsOf(List<AttemptId> intents) {
    return intents.stream().map(commits::get).filter(Objects::nonNull).toList();
  }
}
