package io.capstan.watch;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Change;
import io.capstan.v1.FeedPosition;
import io.capstan.v1.ReadMergesResponse;
import io.capstan.v1.WatchPosition;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A watch's progress through the merge feeds of an EVENTUAL keyspace (conflicts.md Q12): the feeds
 * that it has read without a gap, and the versions that it has recently delivered. Not thread-safe.
 */
public final class MergeCursor {
  /** Memory limit for the last delivered version of each key, including per-entry overhead. */
  public static final int REMEMBERED_BYTES_MAX = 4 << 20;

  private static final int OVERHEAD_BYTES = 150;

  private final WatchPosition.Builder reached;
  private final Map<ByteString, ByteString> deliveredVersions = new LinkedHashMap<>();
  private long deliveredBytes;

  public MergeCursor(WatchPosition from) {
    this.reached = from.toBuilder();
  }

  public WatchPosition position() {
    return reached.build();
  }

  /** Returns where to start reading a node's feed. */
  public FeedPosition start(String node) {
    return reached.getNodesOrDefault(node, FeedPosition.getDefaultInstance());
  }

  /** Moves past a page. After a gap, the node's feed no longer counts as complete. */
  public void advance(String node, ReadMergesResponse page) {
    if (page.getGap()) {
      reached.removeNodes(node);
    } else if (reached.containsNodes(node)) {
      reached.putNodes(node, page.getNext());
    }
  }

  /** Throws REVISION_COMPACTED if a replica's feed has a gap that no responsive replica covers. */
  public void requireCovered(List<String> replicas, Set<String> failedNodes) {
    if (!replicas.stream().allMatch(reached::containsNodes)
        && replicas.stream().filter(reached::containsNodes).allMatch(failedNodes::contains)) {
      throw CapstanException.of(
          Failure.REVISION_COMPACTED,
          "the watch may have missed changes: it fell behind, or all replicas of some keys were"
              + " restarted or replaced; read the rows again, and watch from now on");
    }
  }

  /**
   * Records and returns the changes that are later than the last one delivered for their keys. Then
   * forgets the least recently changed keys beyond {@code bytesMax}.
   */
  public List<Change> deliver(List<Change> changes, long bytesMax) {
    List<Change> newer = new ArrayList<>();
    for (Change change : changes) {
      if (recordIfNewer(change)) {
        newer.add(change);
      }
    }
    while (deliveredBytes > bytesMax) {
      ByteString oldest = deliveredVersions.keySet().iterator().next();
      deliveredVersions.remove(oldest);
      deliveredBytes -= OVERHEAD_BYTES + oldest.size();
    }
    return newer;
  }

  private boolean recordIfNewer(Change change) {
    ByteString last = deliveredVersions.remove(change.getKey());
    boolean later = last == null || KeyRanges.ORDER.compare(change.getVersion(), last) > 0;
    deliveredVersions.put(change.getKey(), last == null || later ? change.getVersion() : last);
    deliveredBytes += last == null ? OVERHEAD_BYTES + change.getKey().size() : 0;
    return later;
  }
}
