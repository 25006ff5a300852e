package io.capstan.backup.archive;

import com.google.protobuf.ByteString;
import io.capstan.client.shell.CommandFailed;
import io.capstan.protocol.DecimalNumber;
import io.capstan.server.core.Row;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.v1.Change;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.Keyspace;
import io.capstan.version.LogVersion;
import io.capstan.version.Version;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The rows and tombstones that replace a backup's rows at a later time. They are collected in a
 * temporary store, so that memory does not grow with the archive. Not thread-safe while it is
 * filled.
 */
public final class Overlay implements AutoCloseable {
  /** The keys of the rows, whose expiries are in wall-clock time. */
  public static final ShardKeys ROWS = new ShardKeys(0);

  /**
   * The keys of the rows that have changes after the time. A value is the sum of their deltas in
   * decimal, or empty if one was no shared increment.
   */
  private static final ShardKeys EXCLUDED = new ShardKeys(1);

  private static final Version NO_VERSION = new LogVersion(1, 0);

  private final long millis;
  private final RowStore store;
  private final Set<Integer> keyspacesWithExclusions = new HashSet<>();
  private long highestVersion;

  /** Creates an empty overlay for the changes up to and including a commit time. */
  public Overlay(long millis, Path directory) {
    this.millis = millis;
    this.store = RocksRowStore.open(directory, new RocksOptions(32L << 20, 2, 32L << 20, false));
  }

  public Instant time() {
    return Instant.ofEpochMilli(millis);
  }

  /** Applies the next change of a key. */
  public void apply(Keyspace keyspace, Change change) {
    if (!change.getVersion().isEmpty()
        && Version.parse(change.getVersion().toByteArray()) instanceof LogVersion version) {
      highestVersion = Math.max(highestVersion, version.index());
    }
    int incarnation = keyspace.getIncarnation();
    FeedEvent event = change.getEvent();
    byte[] marker = EXCLUDED.row(incarnation, change.getKey()).toBytes();
    byte[] stored = keyspacesWithExclusions.contains(incarnation) ? store.get(marker) : null;
    OptionalLong excluded =
        stored == null ? OptionalLong.of(0) : DecimalNumber.parse(ByteString.copyFrom(stored));
    boolean commutes = event.hasDelta() && excluded.isPresent();
    if (event.getTimeMillis() > millis) {
      keyspacesWithExclusions.add(incarnation);
      ByteString sum =
          commutes
              ? DecimalNumber.format(excluded.getAsLong() + event.getDelta())
              : ByteString.EMPTY;
      store.write(new RowStore.Batch().put(marker, sum.toByteArray()));
    } else if (stored == null) {
      put(incarnation, change, change.getAfter().getValue());
    } else if (commutes) {
      long value = DecimalNumber.parse(change.getAfter().getValue()).orElseThrow();
      put(incarnation, change, DecimalNumber.format(value - excluded.getAsLong()));
    } else {
      throw ambiguous(time(), keyspace.getName());
    }
  }

  /** Returns the refusal of a time at which commit times were unreliable. */
  public static CommandFailed ambiguous(Instant time, String keyspace) {
    return CommandFailed.usage(
        "%s is ambiguous in keyspace \"%s\", because a clock was wrong or was reset"
            .formatted(time, keyspace),
        "choose a time before that, or after the next backup; see: kv backup list");
  }

  private void put(int keyspace, Change change, ByteString value) {
    byte[] key = ROWS.row(keyspace, change.getKey()).toBytes();
    Row row =
        change.hasAfter()
            ? new Row(0, change.getEvent().getExpiresAtMillis(), NO_VERSION, value)
            : Row.tombstone(NO_VERSION);
    store.write(new RowStore.Batch().put(key, RowCodec.encode(key, row)));
  }

  /** Returns the finished rows, which are valid until this overlay is closed. */
  public RowStore.View finish() {
    store.flush(); // sizes are exact only for files
    return store.uncachedSnapshot();
  }

  /** Estimates the size on disk of a keyspace's rows. */
  public long bytes(Keyspace keyspace) {
    return store.diskBytes(List.of(ROWS.row(keyspace.getIncarnation(), ByteString.EMPTY)));
  }

  /** Returns the highest version index of any change. */
  public long highestVersion() {
    return highestVersion;
  }

  @Override
  public void close() {
    store.close();
  }
}
