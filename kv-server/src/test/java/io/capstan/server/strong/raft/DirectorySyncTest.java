package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.raft.storage.RaftDirectory;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.function.BooleanSupplier;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The syncs that precede a replica's promises, as the JDK's flight recorder observes them. */
@Tag("slow")
class DirectorySyncTest {
  private static final Duration NEVER = Duration.ofMinutes(10);

  @TempDir Path directory;

  @Test
  void theNamesOfAVoteAndOfANewSegmentAreSyncedBeforeTheReply() throws IOException {
    try (RaftCluster cluster = new RaftCluster(directory)) {
      RaftCluster.Node node = cluster.node("n1");
      node.settings =
          node.settings.withElections(new RaftSettings.Elections(NEVER, NEVER, NEVER, NEVER));
      cluster.start("n1");
      Path log = new RaftDirectory(node.storage, RaftCluster.FINGERPRINT).log(RaftCluster.LINEAGE);
      try (PlayedVoter peer = new PlayedVoter(cluster.node("n2").spec, node.spec)) {
        assertEquals(
            List.of("raft-meta.tmp", "current"),
            syncs(log, () -> Await.result(peer.stand(1)).getServerReply().getSuccess()));
        assertEquals(
            List.of("log_inprogress_0", "current", "log_inprogress_0"),
            syncs(log, () -> Await.result(peer.appendFirst(1)).getServerReply().getSuccess()));
      }
    }
  }

  /** Returns the names that are synced within a directory until a request has succeeded. */
  private List<String> syncs(Path within, BooleanSupplier request) throws IOException {
    Path events = directory.resolve("events.jfr");
    try (Recording recording = new Recording()) {
      recording.enable("jdk.FileForce").withoutThreshold();
      recording.start();
      assertTrue(request.getAsBoolean());
      recording.stop();
      recording.dump(events);
    }
    return RecordingFile.readAllEvents(events).stream()
        .sorted(Comparator.comparing(RecordedEvent::getStartTime))
        .map(event -> Path.of(String.valueOf(event.getString("path"))).normalize())
        .filter(path -> path.startsWith(within))
        .map(path -> path.getFileName().toString())
        .toList();
  }
}
