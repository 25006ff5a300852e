/** A replica's part in tombstone garbage collection. */
@NullMarked
package io.capstan.server.replication.quorum.purge;

import org.jspecify.annotations.NullMarked;
