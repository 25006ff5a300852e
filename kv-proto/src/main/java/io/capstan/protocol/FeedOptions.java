package io.capstan.protocol;

import io.capstan.limits.Limits;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.FeedSettings;
import io.capstan.v1.Keyspace;
import java.util.Map;

/** The limits, defaults and text of a keyspace's change feed settings. */
public final class FeedOptions {
  public static final long RETENTION_MILLIS_MIN = 1000;
  public static final long RETENTION_MILLIS_MAX = Limits.TTL_MILLIS_MAX;

  // The size that each shard retains.
  public static final long BYTES_MIN = 1L << 10;
  public static final long BYTES_DEFAULT = 1L << 30;
  public static final long BYTES_MAX = 1L << 40;

  private static final Map<Long, String> TIME_UNITS =
      Map.of(1L, "ms", 1000L, "s", 60_000L, "m", 3_600_000L, "h");
  private static final Map<Long, String> SIZE_UNITS =
      Map.of(1L, "", 1L << 10, "KiB", 1L << 20, "MiB", 1L << 30, "GiB");

  private FeedOptions() {}

  public static boolean isOn(Keyspace keyspace) {
    return keyspace.getFeed().getRetentionMillis() != 0;
  }

  /** Returns the feed settings of a creation as a change to a keyspace without a feed. */
  public static AlterKeyspaceRequest of(CreateKeyspaceRequest request) {
    var change = AlterKeyspaceRequest.newBuilder();
    if (request.getFeedRetentionMillis() != 0 || request.getFeedMaxBytes() != 0) {
      change
          .setFeedRetentionMillis(request.getFeedRetentionMillis())
          .setFeedMaxBytes(request.getFeedMaxBytes());
    }
    if (request.getFeedPrevious()) {
      change.setFeedPrevious(true);
    }
    return change.build();
  }

  public static boolean areIn(AlterKeyspaceRequest change) {
    return change.hasFeedRetentionMillis() || change.hasFeedMaxBytes() || change.hasFeedPrevious();
  }

  /** Returns true if the keyspace has the feed settings that the request names. */
  public static boolean areApplied(AlterKeyspaceRequest change, Keyspace keyspace) {
    FeedSettings feed = keyspace.getFeed();
    return (!change.hasFeedRetentionMillis()
            || change.getFeedRetentionMillis() == feed.getRetentionMillis())
        && (!change.hasFeedMaxBytes()
            || maxBytes(change.getFeedMaxBytes()) == maxBytes(feed.getMaxBytes()))
        && (!change.hasFeedPrevious() || change.getFeedPrevious() == feed.getPrevious());
  }

  /** Returns true if the options require previous values that the keyspace does not record. */
  public static boolean lacksPrevious(AlterKeyspaceRequest required, Keyspace keyspace) {
    return required.getFeedPrevious() && !keyspace.getFeed().getPrevious();
  }

  /** Returns the requested size limit, or the default for 0. */
  public static long maxBytes(long requested) {
    return requested == 0 ? BYTES_DEFAULT : requested;
  }

  /** Formats an argument of {@code --feed}. */
  public static String retentionText(long millis) {
    return millis == 0 ? "off" : exact(millis, TIME_UNITS);
  }

  /** Formats an argument of {@code --feed-bytes}. */
  public static String bytesText(long requested) {
    return exact(maxBytes(requested), SIZE_UNITS);
  }

  private static String exact(long amount, Map<Long, String> units) {
    long unit =
        units.keySet().stream()
            .filter(each -> Long.remainderUnsigned(amount, each) == 0)
            .reduce(1L, Math::max);
    return Long.toUnsignedString(Long.divideUnsigned(amount, unit)) + units.get(unit);
  }
}
