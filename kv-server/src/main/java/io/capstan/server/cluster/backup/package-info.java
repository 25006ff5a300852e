/** A node's part in a backup: checkpoints, snapshot points and pauses. */
@NullMarked
package io.capstan.server.cluster.backup;

import org.jspecify.annotations.NullMarked;
