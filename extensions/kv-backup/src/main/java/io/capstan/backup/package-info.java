/**
 * Cluster backup and restore: {@code kv backup}.
 *
 * <p>A backup consists of checkpoints of the nodes' stores. {@link
 * io.capstan.backup.BackupRepository} stores each file once, however many backups reference it. A
 * restore reads the rows from those files and writes them through the client API, so the target
 * cluster may have different nodes.
 */
@NullMarked
package io.capstan.backup;

import org.jspecify.annotations.NullMarked;
