package io.capstan.server.strong.raft.host;

import io.capstan.server.strong.raft.GroupReplica;
import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;

/** The opening and lookup of a node's replicas. Thread-safe. */
public interface GroupHost {
  Optional<? extends GroupReplica> group(long lineage);

  /**
   * Opens several groups in parallel, each as {@link RaftHost#open} does.
   *
   * @return the exceptions of the groups that cannot be opened
   */
  Map<GroupSpec, Exception> openAll(Collection<GroupSpec> specs);

  /**
   * Opens a replica that the group's leader can add as a voter, unless one is already open. The
   * replica starts with an empty configuration.
   *
   * @throws IOException with a message for the operator, if the replica cannot be opened
   */
  GroupReplica openToJoin(long lineage) throws IOException;

  /** Returns true if this node has left the group and not rejoined it. */
  boolean hasLeft(long lineage);
}
