/**
 * Cluster metadata: members, keyspaces and replica placement. The state is replicated by a Raft
 * group on up to five nodes, and exposed to the rest of the server as an immutable {@link
 * io.capstan.server.metadata.ClusterState}.
 */
@NullMarked
package io.capstan.server.metadata;

import org.jspecify.annotations.NullMarked;
