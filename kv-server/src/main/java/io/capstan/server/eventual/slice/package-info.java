/**
 * Connects EVENTUAL replication to the cluster metadata: the slices this node holds, the replicas
 * by node and their status, and the rounds of tombstone garbage collection.
 */
@NullMarked
package io.capstan.server.eventual.slice;

import org.jspecify.annotations.NullMarked;
