package io.capstan.backup;

import com.google.protobuf.ByteString;
import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Terminal;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeyRanges;
import io.capstan.server.core.VersionFloor;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Position;
import java.util.concurrent.CompletionException;

/**
 * The step of a restore that keeps versions, revisions and fencing tokens from decreasing. It skips
 * EVENTUAL keyspaces, whose versions are timestamps. All methods block.
 */
final class VersionRestore {
  private final CapstanClient client;
  private final OpenSources sources;
  private final Terminal terminal;

  VersionRestore(CapstanClient client, OpenSources sources, Terminal terminal) {
    this.client = client;
    this.sources = sources;
    this.terminal = terminal;
  }

  /** Raises the versions of {@code target} above those of a keyspace in the backup. */
  void raise(Keyspace source, String target) {
    if (source.getMode() == Mode.MODE_STRONG) {
      raiseAbove(sources.of(source).highestVersion(source), target, target);
    }
  }

  /**
   * Raises the versions of {@code staging} above the backup's, and above the revisions of the live
   * keyspace that it will replace. Those can be ahead of both the backup and the clock.
   */
  void raiseReplacement(Keyspace source, String staging, String live) {
    if (source.getMode() == Mode.MODE_STRONG) {
      raiseAbove(
          Math.max(sources.of(source).highestVersion(source), nextRevision(live)), staging, live);
    }
  }

  /** Returns the highest next revision of any shard, or 0 if there is no keyspace with history. */
  private long nextRevision(String name) {
    ClusterView cluster = client.admin().latestCluster().toCompletableFuture().join();
    if (cluster.keyspace(name).filter(Keyspace::hasHistory).isEmpty()) {
      return 0;
    }
    var end = client.keyspaceAsync(name).watches().now(KeyRanges.prefix(ByteString.EMPTY));
    return end.toCompletableFuture().join().getShardsMap().values().stream()
        .mapToLong(Position::getRevision)
        .max()
        .orElse(0);
  }

  private void raiseAbove(long known, String target, String finalName) {
    // A cluster that was raised to the limit continues beyond it. Its rows must remain restorable.
    long above = Math.min(known, VersionFloor.KNOWN_MAX);
    if (above < known) {
      warn(finalName, "they had reached %d, and the limit is %d".formatted(known, above));
    }
    try {
      client.admin().raiseVersions(target, above).toCompletableFuture().join();
    } catch (CompletionException e) {
      CapstanException refusal = CapstanException.from(e);
      if (refusal.failure() != Failure.VERSION_UNSUPPORTED
          && refusal.failure() != Failure.PERMISSION_DENIED) {
        throw e;
      }
      warn(finalName, refusal.error().getMessage());
    }
  }

  private void warn(String keyspace, String reason) {
    terminal.warn(
        "versions and fencing tokens of keyspace \"%s\" may be lower than before: %s"
            .formatted(keyspace, reason));
  }
}
