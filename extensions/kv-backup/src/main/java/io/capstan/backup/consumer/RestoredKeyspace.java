package io.capstan.backup.consumer;

import io.capstan.backup.archive.Window;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.Row;
import io.capstan.client.routing.ClusterView;
import io.capstan.server.core.feed.FeedView;
import io.capstan.v1.Keyspace;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * A STRONG keyspace in the state to which a restore returns it.
 *
 * @param target its name after the restore
 * @param window null for the state of the backup itself
 * @param millis the commit time, if there is a window
 */
public record RestoredKeyspace(
    Keyspace keyspace,
    String target,
    BackupManifest backup,
    @Nullable Window window,
    long millis,
    Contents contents) {

  /** The stores of an open backup. */
  public interface Contents {
    /** Returns the rows from a key on, including expired ones whose expiry is in no feed yet. */
    Iterator<Row> storedRows(Keyspace keyspace, byte[] start);

    /** Returns a shard's part of a feed, as of the backup. */
    FeedView feed(Keyspace keyspace, int shard);
  }

  String name() {
    return keyspace.getName();
  }

  boolean isCopy() {
    return !target.equals(name());
  }

  ClusterView cluster() {
    return new ClusterView(backup.getCluster());
  }

  Iterator<Row> rowsFrom(byte[] start) {
    return contents.storedRows(keyspace, start);
  }

  boolean hasSameBackup(RestoredKeyspace other) {
    return backup.getId().equals(other.backup.getId());
  }

  boolean hasSameTime(RestoredKeyspace other) {
    return window == null
        ? other.window == null && hasSameBackup(other)
        : other.window != null && millis == other.millis;
  }

  /** Returns the time up to which archived changes are applied, or 0 if none are. */
  long archivedMillis() {
    return window == null ? 0 : millis;
  }
}
