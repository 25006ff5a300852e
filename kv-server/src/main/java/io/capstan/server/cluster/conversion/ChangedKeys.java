package io.capstan.server.cluster.conversion;

import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.eventual.quorum.KeyRows;
import io.capstan.server.eventual.quorum.ReplicaKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The marked keys of an EVENTUAL source that have yet to be read. Each is read from all of its
 * replicas, and the latest row wins. One call at a time.
 */
final class ChangedKeys {
  private static final int REQUEST_KEYS_MAX = 2048;
  private static final int REQUEST_BYTES_MAX = 256 << 10;

  /** Bounds the memory of single reads, whose rows may be large. */
  private static final int SINGLE_READS_MAX = 4;

  private final AllReplicas replicas;
  private final Set<ReplicaKey> keys = new LinkedHashSet<>();
  private final List<TrackerCursor.Marks> marks = new ArrayList<>();

  /** The responses for one key so far. */
  private static final class Responses {
    @Nullable Row latest;
    int count;

    /** True if a bulk read may never return the row, because it is unsynced or unreadable. */
    boolean isSkipped;
  }

  ChangedKeys(AllReplicas replicas) {
    this.replicas = replicas;
  }

  void add(Collection<ReplicaKey> changed, TrackerCursor.Marks covered) {
    keys.addAll(changed);
    marks.add(covered);
  }

  boolean isEmpty() {
    return keys.isEmpty();
  }

  /** Reads keys until none is left or the batch is full. */
  CompletionStage<Void> readInto(ReadRows batch) {
    if (keys.isEmpty()) {
      batch.cover(marks);
      marks.clear();
    }
    if (keys.isEmpty() || batch.room() == 0) {
      return CompletableFuture.completedFuture(null);
    }
    List<ReplicaKey> wanted = first(Math.min(batch.room(), REQUEST_KEYS_MAX));
    Map<String, List<ReplicaKey>> byNode = new TreeMap<>();
    for (ReplicaKey key : wanted) {
      for (String node : replicas.holders(key.slice())) {
        byNode.computeIfAbsent(node, unused -> new ArrayList<>()).add(key);
      }
    }
    return AllReplicas.forEach(
            byNode.entrySet(),
            each -> replicas.call(each.getKey(), replica -> replica.readAll(each.getValue())))
        .thenCompose(results -> {
          Map<ReplicaKey, Responses> responses = new HashMap<>();
          results.forEach((asked, rows) -> merge(asked.getValue(), rows, responses));
          return readSingly(addComplete(wanted, responses, batch), batch);
        })
        .thenCompose(done -> readInto(batch));
  }

  private List<ReplicaKey> first(int count) {
    List<ReplicaKey> first = new ArrayList<>();
    long bytes = 0;
    for (ReplicaKey key : keys) {
      if (first.size() == count || bytes >= REQUEST_BYTES_MAX) {
        break;
      }
      first.add(key);
      bytes += key.key().size();
    }
    return first;
  }

  /** Merges one replica's rows. If it has returned none, its first key counts as skipped. */
  private static void merge(List<ReplicaKey> asked, KeyRows rows, Map<ReplicaKey, Responses> all) {
    for (int i = 0; i < Math.max(1, rows.size()); i++) {
      Responses responses = all.computeIfAbsent(asked.get(i), unused -> new Responses());
      if (rows.has(i)) {
        responses.latest = LastWriteWins.later(responses.latest, rows.row(i));
        responses.count++;
      } else {
        responses.isSkipped = true;
      }
    }
  }

  /** Adds the rows for which all replicas have responded, and returns some of the skipped keys. */
  private List<ReplicaKey> addComplete(
      List<ReplicaKey> wanted, Map<ReplicaKey, Responses> all, ReadRows batch) {
    List<ReplicaKey> skipped = new ArrayList<>();
    for (ReplicaKey key : wanted) {
      Responses responses = all.get(key);
      if (responses == null) {
        continue;
      }
      if (responses.count == replicas.holders(key.slice()).size()) {
        finish(key, responses.latest, batch);
      } else if (responses.isSkipped && skipped.size() < SINGLE_READS_MAX) {
        skipped.add(key);
      }
    }
    return skipped;
  }

  private CompletionStage<Void> readSingly(List<ReplicaKey> skipped, ReadRows batch) {
    return AllReplicas.forEach(skipped, this::read)
        .thenAccept(rows -> rows.forEach((key, row) -> finish(key, row.orElse(null), batch)));
  }

  private CompletionStage<Optional<Row>> read(ReplicaKey key) {
    return AllReplicas.forEach(
            replicas.holders(key.slice()),
            node -> replicas.call(node, replica -> replica.read(key)))
        .thenApply(rows ->
            rows.values().stream()
                .flatMap(Optional::stream)
                .reduce((a, b) -> LastWriteWins.merge(a, b).row()));
  }

  /** Adds a key's row. A key without one has expired long ago, or was lost before its sync. */
  private void finish(ReplicaKey key, @Nullable Row row, ReadRows batch) {
    if (row != null && batch.room() == 0) {
      return;
    }
    keys.remove(key);
    if (row != null) {
      batch.add(key.key(), row);
    }
  }
}
