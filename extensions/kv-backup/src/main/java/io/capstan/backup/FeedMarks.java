package io.capstan.backup;

import io.capstan.backup.archive.Archive;
import io.capstan.backup.archive.Chain;
import io.capstan.backup.v1.FeedMark;
import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.error.CapstanException;
import io.capstan.v1.Keyspace;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The recording of a backup's place in each change feed. An unreadable feed causes only a warning,
 * because the backup is complete without it. Not thread-safe.
 */
final class FeedMarks {
  private final CapstanClient client;
  private final ClusterView cluster;
  private final Consumer<String> warnings;
  private final Map<Keyspace, FeedMark.Builder> marks = new LinkedHashMap<>();

  FeedMarks(CapstanClient client, ClusterView cluster, Consumer<String> warnings) {
    this.client = client;
    this.cluster = cluster;
    this.warnings = warnings;
  }

  void beforeCheckpoints(Archive archive) throws IOException {
    for (Keyspace keyspace : cluster.keyspaces()) {
      if (FeedSource.isReadable(keyspace)) {
        int incarnation = keyspace.getIncarnation();
        FeedMark.Builder mark = FeedMark.newBuilder().setKeyspaceIncarnation(incarnation);
        for (String chain :
            archive.chainNames(Chain.prefix(cluster, incarnation, keyspace.getFeed().getId()))) {
          mark.putSequences(chain, archive.sequence(chain));
        }
        end(keyspace)
            .ifPresent(end ->
                marks.put(
                    keyspace, mark.setBookmark(end.bookmark()).setResetMillis(end.resetMillis())));
      }
    }
  }

  List<FeedMark> afterCheckpoints() throws IOException {
    List<FeedMark> finished = new ArrayList<>();
    for (Map.Entry<Keyspace, FeedMark.Builder> each : marks.entrySet()) {
      end(each.getKey())
          .ifPresent(
              end -> finished.add(each.getValue().setClockMillis(end.clockMillis()).build()));
    }
    return finished;
  }

  private Optional<FeedSource.End> end(Keyspace keyspace) throws IOException {
    try {
      return Optional.of(new FeedSource(client, keyspace).end());
    } catch (CapstanException e) {
      warnings.accept(
          "restore --at cannot start from this backup in keyspace \"%s\": %s"
              .formatted(keyspace.getName(), e.getMessage()));
      return Optional.empty();
    }
  }
}
