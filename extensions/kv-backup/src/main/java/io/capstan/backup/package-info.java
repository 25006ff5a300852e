/**
 * Backups of a cluster: {@code kv backup}.
 *
 * <p>A backup is made of checkpoints of the nodes' stores, whose files are kept once in {@link
 * io.capstan.backup.BackupDirectory} however many backups have them. A restore reads the rows from
 * there and writes them as any client would, so that the cluster that gets them may have other
 * nodes.
 */
@NullMarked
package io.capstan.backup;

import org.jspecify.annotations.NullMarked;
