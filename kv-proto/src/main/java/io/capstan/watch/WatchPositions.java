package io.capstan.watch;

import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.ShardLayout;
import io.capstan.v1.Change;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedCursor;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Keyspace;
import io.capstan.v1.SliceRange;
import io.capstan.v1.WatchPosition;
import java.util.Base64;
import java.util.Optional;
import java.util.zip.CRC32C;

/** Operations on the positions of watches, which users know as bookmarks. */
public final class WatchPositions {
  private WatchPositions() {}

  public static String format(WatchPosition position) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(position.toByteArray());
  }

  /** Parses the output of {@link #format}, or returns empty if the text is malformed. */
  public static Optional<WatchPosition> parse(String text) {
    try {
      WatchPosition position = WatchPosition.parseFrom(Base64.getUrlDecoder().decode(text));
      if (position.hasFeed() || position.getShardsCount() + position.getNodesCount() == 0) {
        FeedBookmarks.check(position.getFeed());
      }
      return Optional.of(position);
    } catch (InvalidProtocolBufferException | IllegalArgumentException | CapstanException e) {
      return Optional.empty();
    }
  }

  /** Returns true if the initial scan has not finished. */
  public static boolean isScanning(WatchPosition position) {
    return position.getScansCount() > 0 || FeedBookmarks.isScanning(position.getFeed());
  }

  /** Returns a position in a change feed. {@code origin} names the cluster and keyspace. */
  public static WatchPosition inFeed(WatchPosition origin, KeyRange keys, FeedBookmark bookmark) {
    return origin.toBuilder().setFeed(bookmark).setKeysChecksum(checksum(keys)).build();
  }

  private static int checksum(KeyRange keys) {
    CRC32C checksum = new CRC32C();
    checksum.update(keys.toByteArray());
    return keys.equals(KeyRanges.ALL) ? 0 : (int) checksum.getValue() | 1;
  }

  /** Throws unless a position belongs to the cluster and keyspace that {@code origin} names. */
  public static void requireOrigin(WatchPosition position, WatchPosition origin) {
    if (position.getClusterIncarnation() != origin.getClusterIncarnation()
        || position.getKeyspaceIncarnation() != origin.getKeyspaceIncarnation()) {
      throw CapstanException.of(
          position.hasFeed() ? Failure.REVISION_COMPACTED : Failure.INVALID_ARGUMENT,
          "the bookmark belongs to another keyspace or cluster, or predates a restore; read the rows"
              + " again and start a new watch");
    }
  }

  /**
   * Returns the part of a position from which a feed's keys are watched, or throws if it has none.
   */
  public static FeedBookmark feedOf(WatchPosition position, Keyspace keyspace, KeyRange keys) {
    FeedBookmarks.check(position.getFeed());
    SliceRange slices = ShardLayout.slicesOf(keyspace, keys);
    FeedBookmark part = FeedBookmarks.within(position.getFeed(), slices);
    if (part.getCursorsList().stream().mapToInt(FeedCursor::getSlices).sum() < slices.getCount()
        || (position.getKeysChecksum() != 0 && position.getKeysChecksum() != checksum(keys))) {
      throw ofOtherKeys();
    }
    return part;
  }

  public static CapstanException ofOtherKeys() {
    return CapstanException.of(
        Failure.INVALID_ARGUMENT,
        "the bookmark belongs to a watch of different keys; watch the same keys, or start a new watch");
  }

  /**
   * Returns the position just after a change of a feed. For other changes, returns {@code before}.
   *
   * @param before the position before the change's page
   * @param next the position after that page, which differs only in slices that the page covers
   */
  public static WatchPosition after(WatchPosition before, WatchPosition next, Change change) {
    return next.hasFeed()
        ? next.toBuilder().setFeed(after(before.getFeed(), next.getFeed(), change)).build()
        : before;
  }

  private static FeedBookmark after(FeedBookmark before, FeedBookmark next, Change change) {
    FeedBookmark result = before;
    for (FeedCursor old : before.getCursorsList()) {
      for (FeedCursor now :
          FeedBookmarks.within(next, FeedBookmarks.slices(old)).getCursorsList()) {
        FeedBookmark part = FeedBookmarks.within(before, FeedBookmarks.slices(now));
        if (!part.getCursors(0).equals(now)) {
          result = FeedBookmarks.update(result, FeedBookmarks.after(part, change));
        }
      }
    }
    return result;
  }
}
