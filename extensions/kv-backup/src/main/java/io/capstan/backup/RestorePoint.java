package io.capstan.backup;

import io.capstan.backup.archive.Archive;
import io.capstan.backup.archive.ChainReader;
import io.capstan.backup.archive.Overlay;
import io.capstan.backup.archive.Window;
import io.capstan.client.shell.CommandFailed;
import io.capstan.v1.Keyspace;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * A commit time, with the windows through which one backup restores some keyspaces to it.
 *
 * @param windows one for each keyspace
 */
record RestorePoint(long millis, List<Window> windows) {
  Instant time() {
    return Instant.ofEpochMilli(millis);
  }

  /** Reads and verifies the changes since the backup. */
  void replay(Archive archive, Overlay overlay, Progress progress, BooleanSupplier stopped)
      throws IOException {
    for (Window window : windows) {
      Keyspace keyspace = window.keyspace();
      var reader = new ChainReader(archive, window);
      progress.begin("replaying the changes of " + keyspace.getName(), window.bytesUntil(millis));
      while (reader.completeMillis() <= millis) {
        if (stopped.getAsBoolean()) {
          throw CommandFailed.unavailable(
              "interrupted; nothing was restored", "run the same command again");
        }
        long before = reader.bytes();
        if (!reader.advance(change -> overlay.apply(keyspace, change))) {
          throw CommandFailed.usage(
              "the archive of keyspace \"%s\" has a gap before %s: %s; nothing was restored"
                  .formatted(keyspace.getName(), time(), reader.problem()),
              "choose another time; see: " + archive.storage().command("verify"));
        }
        progress.copied(reader.bytes() - before);
      }
    }
  }
}
