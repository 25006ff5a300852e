package io.capstan.backup.archive;

import io.capstan.backup.v1.BackupManifest;
import io.capstan.backup.v1.ChainState;
import io.capstan.backup.v1.FeedMark;
import io.capstan.client.routing.ClusterView;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.LongStream;

/**
 * A listing of consecutive segments of one feed.
 *
 * @param segments in the order of their first sequence numbers
 * @param state as of the newest readable segment
 */
public record Chain(String name, List<Segment> segments, ChainState state) {
  /** Returns the start of the names of a feed's chains. */
  public static String prefix(ClusterView cluster, int keyspace, long feed) {
    return prefix(cluster, keyspace) + feed + "-";
  }

  /** Returns the start of the names of a keyspace's chains. */
  public static String prefix(ClusterView cluster, int keyspace) {
    return prefix(cluster) + Integer.toUnsignedString(keyspace) + "-";
  }

  /** Returns the start of the names of a cluster's chains. */
  public static String prefix(ClusterView cluster) {
    return "%016x-".formatted(cluster.incarnation());
  }

  /** Returns a backup's mark in the feed of a chain, or of a {@link #prefix}. */
  public static Optional<FeedMark> mark(BackupManifest backup, String chain) {
    var cluster = new ClusterView(backup.getCluster());
    return backup.getFeedsList().stream()
        .filter(mark ->
            chain.startsWith(
                prefix(cluster, mark.getKeyspaceIncarnation(), mark.getBookmark().getId())))
        .findFirst();
  }

  /** Returns the text that identifies the cluster, the keyspace and its feed. */
  public String feed() {
    return name.substring(0, name.lastIndexOf('-'));
  }

  /**
   * Returns true if a wrong clock has ended this chain, or another one has taken over after a gap.
   */
  boolean hasEnded(List<Chain> all) {
    return state.hasAmbiguousMillis()
        || all.stream()
            .anyMatch(other ->
                other.feed().equals(feed())
                    && !Positions.reaches(state.getNext(), other.state.getOrigin()));
  }

  public long lastSequence() {
    return segments.stream().mapToLong(Segment::last).max().orElse(0);
  }

  /** Returns a window, possibly empty, for each backup that this chain continues. */
  public List<Window> windows(List<BackupManifest> backups) {
    return backups.stream()
        .flatMap(backup ->
            mark(backup, name)
                .filter(mark -> Positions.reaches(mark.getBookmark(), state.getOrigin()))
                .map(mark -> window(backup, mark))
                .stream())
        .toList();
  }

  private Window window(BackupManifest backup, FeedMark mark) {
    long reached = mark.getSequencesOrDefault(name, 0);
    long completeMillis = 0;
    for (Segment segment : segments) {
      if (segment.first() <= reached + 1) {
        reached = Math.max(reached, segment.last());
        completeMillis = Math.max(completeMillis, segment.completeMillis());
      }
    }
    OptionalLong ambiguous = ambiguousMillis(mark);
    long untilMillis = Math.min(completeMillis, ambiguous.orElse(Long.MAX_VALUE)) - 1;
    return new Window(
        backup, mark, this, untilMillis, reached == lastSequence() && ambiguous.isEmpty());
  }

  /** Returns the time from which the commit times after a backup are unreliable, if any. */
  OptionalLong ambiguousMillis(FeedMark mark) {
    return LongStream.concat(
            state.hasAmbiguousMillis()
                ? LongStream.of(state.getAmbiguousMillis())
                : LongStream.empty(),
            state.getResetMillisList().stream()
                .mapToLong(Long::longValue)
                .filter(millis -> millis > mark.getResetMillis()))
        .min();
  }
}
