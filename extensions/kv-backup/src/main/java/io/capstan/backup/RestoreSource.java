package io.capstan.backup;

import io.capstan.backup.archive.Window;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.v1.Keyspace;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state to which a restore returns one keyspace.
 *
 * @param keyspace the keyspace as the backup describes it
 * @param window the archived changes that follow the backup, or null if none are replayed
 * @param millis the commit time to which they are replayed, or else the start of the backup
 */
record RestoreSource(
    Keyspace keyspace, BackupManifest backup, @Nullable Window window, long millis) {
  static RestoreSource of(BackupManifest backup, Keyspace keyspace) {
    return new RestoreSource(
        keyspace, backup, null, Instant.parse(backup.getBegun()).toEpochMilli());
  }

  static RestoreSource of(Window window, long millis) {
    return new RestoreSource(window.keyspace(), window.backup(), window, millis);
  }

  String name() {
    return keyspace.getName();
  }

  Instant time() {
    return Instant.ofEpochMilli(millis);
  }

  /** Returns the time up to which archived changes are replayed, if any are. */
  Optional<Instant> replayedUntil() {
    return window == null ? Optional.empty() : Optional.of(time());
  }

  /** Returns true if both keyspaces are restored to one instant. */
  boolean isSimultaneousWith(RestoreSource other) {
    return millis == other.millis && (window == null) == (other.window == null);
  }
}
