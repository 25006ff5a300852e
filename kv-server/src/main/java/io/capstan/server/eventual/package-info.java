/**
 * Connects EVENTUAL replication to the cluster metadata: the slices this node holds, its peers'
 * replicas, and the rounds of tombstone garbage collection.
 */
@NullMarked
package io.capstan.server.eventual;

import org.jspecify.annotations.NullMarked;
