package io.capstan.server.core;

import io.capstan.log.v1.FeedConfig;
import io.capstan.log.v1.FeedHead;
import io.capstan.server.core.feed.FeedWriter;
import io.capstan.server.core.history.History;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The change feeds of a shard, and its commit clock (protocols/feed.md R28). The heads are mirrored
 * in memory. Confined to the apply thread.
 */
public final class ShardFeeds {
  /** The most that the commit clock leads shard time, so that one wrong shard spoils no other. */
  private static final long CLOCK_LEAD_MILLIS_MAX = 60_000;

  private final Map<Integer, FeedHead> heads = new HashMap<>();
  private final Map<Integer, FeedConfig> running = new HashMap<>();

  /** The feeds that the current entry changes. */
  private final Map<Integer, FeedWriter> writers = new TreeMap<>();

  /** The feeds that the next entry stops, because rows have changed without it. */
  private final Set<Integer> bypassed = new TreeSet<>();

  /** A lower bound on the shard time at which a feed needs trimming. */
  private long dueMillis = Long.MAX_VALUE;

  private long clockMillis;

  private final PreviousRows previous = new PreviousRows(this::recordsPrevious);

  public void restore(int keyspace, FeedHead head) {
    heads.put(keyspace, head);
    running.compute(keyspace, (same, old) -> head.getRunning() ? head.getConfig() : null);
    dueMillis = Math.min(dueMillis, FeedWriter.dueMillis(head));
  }

  /** Returns the heads as of the last entry, by keyspace. */
  public Map<Integer, FeedHead> heads() {
    return Collections.unmodifiableMap(heads);
  }

  boolean anyRuns() {
    return !running.isEmpty();
  }

  /** Returns the configuration of a keyspace's feed, or null unless it is running. */
  @Nullable FeedConfig running(int keyspace) {
    return running.isEmpty() ? null : running.get(keyspace);
  }

  private boolean recordsPrevious(int keyspace) {
    FeedConfig feed = running(keyspace);
    return feed != null && feed.getSettings().getPrevious();
  }

  PreviousRows previous() {
    return previous;
  }

  long dueMillis() {
    return dueMillis;
  }

  /** Returns the commit time of a write that takes effect now. */
  long clockMillis(ShardTime time) {
    return Math.max(clockMillis, time.toWall(time.millis()));
  }

  void setClock(long millis) {
    clockMillis = millis;
  }

  /** Resets the commit clock to shard time. If that sets it back, the feeds record the time. */
  void resetClock(long beforeMillis, ShardTime time, MutableRows rows) {
    clockMillis = 0;
    long millis = clockMillis(time);
    if (millis < beforeMillis) {
      running.keySet().forEach(keyspace -> writer(keyspace, time, rows).addResets(List.of(millis)));
    }
  }

  void raiseClock(long commitMillis, ShardTime time) {
    if (anyRuns()) {
      clockMillis =
          Math.max(
              clockMillis,
              Math.min(commitMillis, time.toWall(time.millis()) + CLOCK_LEAD_MILLIS_MAX));
    }
  }

  void bypass(Collection<Integer> keyspaces) {
    keyspaces.stream().filter(running::containsKey).forEach(bypassed::add);
  }

  void begin(ShardTime time, MutableRows rows) {
    previous.beginEntry();
    if (!bypassed.isEmpty()) {
      bypassed.forEach(keyspace -> reconfigure(keyspace, time, rows, FeedWriter::stop));
      bypassed.clear();
    }
  }

  /** Makes a change that can start or stop a feed. */
  void reconfigure(int keyspace, ShardTime time, MutableRows rows, Consumer<FeedWriter> change) {
    FeedWriter writer = writer(keyspace, time, rows);
    change.accept(writer);
    restore(keyspace, writer.head());
  }

  void interruptReaders(ShardTime time, MutableRows rows) {
    running.keySet().forEach(keyspace -> writer(keyspace, time, rows).interruptReaders());
  }

  void drop(int keyspace) {
    heads.remove(keyspace);
    running.remove(keyspace);
    writers.remove(keyspace);
  }

  FeedWriter writer(int keyspace, ShardTime time, MutableRows rows) {
    return writers.computeIfAbsent(
        keyspace,
        unused ->
            new FeedWriter(
                rows.feed(keyspace),
                heads.getOrDefault(keyspace, FeedHead.getDefaultInstance()),
                time.millis(),
                time.toWall(time.millis())));
  }

  /** Ends an entry, and returns its notices for waiting readers, by keyspace. */
  Map<Integer, History.Added> finish(ShardTime time, MutableRows rows) {
    if (!anyRuns()) {
      clockMillis = 0; // It is not stored, so a restarted replica would not have it.
    }
    if (dueMillis <= time.millis()) {
      openDueFeeds(time, rows);
    }
    if (writers.isEmpty()) {
      return Map.of();
    }
    Map<Integer, History.Added> added = new TreeMap<>();
    writers.forEach((keyspace, writer) -> {
      added.put(keyspace, writer.finish());
      restore(keyspace, writer.head());
    });
    writers.clear();
    return Collections.unmodifiableMap(added);
  }

  private void openDueFeeds(ShardTime time, MutableRows rows) {
    dueMillis = Long.MAX_VALUE;
    heads.forEach((keyspace, head) -> {
      if (FeedWriter.dueMillis(head) <= time.millis()) {
        var unused = writer(keyspace, time, rows);
      } else {
        dueMillis = Math.min(dueMillis, FeedWriter.dueMillis(head));
      }
    });
  }
}
