package io.capstan.jepsen.nemesis;

import java.util.Optional;
import java.util.stream.Stream;

/**
 * A change of one node that its cluster follows while it serves, and the way back.
 *
 * <p>Thread safety: for one thread.
 */
public interface NodeChange {
  /** What can be changed. */
  enum Kind {
    /** A spare takes over what the node holds, and gives it back. */
    DRAIN("drain", true),
    /** The same for a node that has lost its disk, and comes back as a new one. */
    DISK_LOST("disk-lost", true),
    /** A drain of a large shard, during which a node is killed just as the voters change. */
    SWITCH("switch", true),
    /** The node loses its disk, and rejoins under its own name. */
    REJOIN("rejoin", false),
    /** A spare takes a share, most of it from the node, and gives it back. */
    WEIGHT("weight", true),
    /** The node comes back at other ports, and later at its own. */
    ADDRESS("address", false),
    /** A backup is made through the node, and restored beside what is there. */
    RESTORE("restore", false);

    private final String fault;
    private final boolean wantsSpare;

    Kind(String fault, boolean wantsSpare) {
      this.fault = fault;
      this.wantsSpare = wantsSpare;
    }

    /** What a fault of this name changes. */
    static Optional<Kind> of(String fault) {
      return Stream.of(values()).filter(kind -> kind.fault.equals(fault)).findFirst();
    }

    boolean wantsSpare() {
      return wantsSpare;
    }
  }

  /** Makes it. Returns when the cluster has begun to follow, or will. */
  void begin();

  /** Whether the cluster says that it is so. */
  boolean isSeen();

  /** Undoes it. The cluster may still be following when this returns. */
  void end();

  /** What {@link #isSeen} rests on, in words. */
  String evidence();
}
