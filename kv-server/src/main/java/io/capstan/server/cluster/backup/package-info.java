/** A node's part in a backup: checkpoints, cuts and pauses. */
@NullMarked
package io.capstan.server.cluster.backup;

import org.jspecify.annotations.NullMarked;
