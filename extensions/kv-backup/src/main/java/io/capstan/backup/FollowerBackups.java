package io.capstan.backup;

import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.error.CapstanException;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The backups that a follower takes when a chain has none to start from. They run in the
 * background, so that the feeds are archived meanwhile. Used by one thread.
 */
final class FollowerBackups implements AutoCloseable {
  private static final long PAUSE_NANOS_MIN = Duration.ofSeconds(1).toNanos();
  private static final long PAUSE_NANOS_MAX = Duration.ofMinutes(10).toNanos();

  private final Supplier<BackupManifest> backup;
  private final Terminal terminal;
  private final Ticker ticker = Ticker.system();
  private final ExecutorService thread = Threads.fixed("backup-follow", 1);
  private @Nullable CompletableFuture<BackupManifest> running;
  private long pauseNanos = PAUSE_NANOS_MIN;
  private long dueNanos = ticker.nanos();
  private int attempts;

  FollowerBackups(Supplier<BackupManifest> backup, Terminal terminal) {
    this.backup = backup;
    this.terminal = terminal;
  }

  boolean isRunning() {
    return running != null;
  }

  /** Returns the number of finished attempts since every keyspace last had a window. */
  int attempts() {
    return attempts;
  }

  /** Starts a backup if one is needed, or reports the one that has ended. Does not block. */
  void step(Collection<FeedArchiver> archivers) {
    List<String> lacking =
        archivers.stream().filter(FeedArchiver::needsBackup).map(FeedArchiver::name).toList();
    if (running != null) {
      if (running.isDone()) {
        finish(running);
        archivers.forEach(FeedArchiver::recheck);
      }
    } else if (lacking.isEmpty()) {
      attempts = 0;
      pauseNanos = PAUSE_NANOS_MIN;
    } else if (ticker.nanos() - dueNanos >= 0) {
      terminal.say(
          "taking a backup, because the archive has none to start from for: "
              + String.join(", ", lacking));
      running = CompletableFuture.supplyAsync(backup, thread);
    }
  }

  private void finish(CompletableFuture<BackupManifest> ended) {
    try {
      terminal.say("backup " + ended.join().getId() + " is complete");
    } catch (CompletionException e) {
      terminal.warn(
          "the backup failed: "
              + (e.getCause() instanceof CommandFailed failed
                  ? failed.getMessage() + "; " + failed.hint()
                  : CapstanException.from(e).getMessage()));
    }
    running = null;
    attempts++;
    dueNanos = ticker.nanos() + pauseNanos;
    pauseNanos = Math.min(2 * pauseNanos, PAUSE_NANOS_MAX);
  }

  /** Waits for a running backup, so that it releases its lock. */
  @Override
  public void close() {
    thread.shutdown();
    if (running != null) {
      finish(running);
    }
  }
}
