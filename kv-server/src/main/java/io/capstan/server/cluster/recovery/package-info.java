/**
 * The node's side of disaster recovery: checkpoints for backups, and offline recovery after the
 * loss of a majority.
 */
@NullMarked
package io.capstan.server.cluster.recovery;

import org.jspecify.annotations.NullMarked;
