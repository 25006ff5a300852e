/**
 * Coordination of validated operations: routing to a keyspace and shard, enforcing the consistency
 * level, and building the receipt. Replication and storage are implemented in other packages.
 */
@NullMarked
package io.capstan.server.coordinator;

import org.jspecify.annotations.NullMarked;
