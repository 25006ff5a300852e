package io.capstan.jepsen.store;

import java.util.Optional;
import java.util.stream.Stream;

/** A reversible change to one node, to which the serving cluster adapts. Not thread-safe. */
public interface NodeChange {
  enum Kind {
    /** The node's replicas move to a spare and back. */
    DRAIN("drain", true),
    /**
     * A spare replaces the node, which loses its disk, joins as a new member and takes its replicas
     * back.
     */
    DISK_LOST("disk-lost", true),
    /** A drain of a large shard, during which a node is killed just as the voters change. */
    SWITCH("switch", true),
    /** The node loses its disk, and rejoins under its own name. */
    REJOIN("rejoin", false),
    /** Some replicas, mostly the node's, move to a spare and back. */
    WEIGHT("weight", true),
    /** The node restarts on new ports, and later on its original ports. */
    ADDRESS("address", false),
    /** A backup is taken through the node and restored alongside the existing data. */
    RESTORE("restore", false);

    private final String fault;
    private final boolean wantsSpare;

    Kind(String fault, boolean wantsSpare) {
      this.fault = fault;
      this.wantsSpare = wantsSpare;
    }

    /** Returns the type of change that the named fault makes, if any. */
    public static Optional<Kind> of(String fault) {
      return Stream.of(values()).filter(kind -> kind.fault.equals(fault)).findFirst();
    }

    public boolean wantsSpare() {
      return wantsSpare;
    }
  }

  /** Applies the change. Returns once the cluster has started to adapt or is certain to. */
  void begin();

  /** Returns true if the cluster's state reflects the change. */
  boolean isSeen();

  /** Reverts the change. The cluster may still be adapting when this method returns. */
  void end();

  /** Returns a human-readable description of what {@link #isSeen} checks. */
  String evidence();
}
