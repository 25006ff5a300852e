/**
 * The resumable transfer of data between nodes as SST files, which snapshots, rebuilds, moves and
 * restores share (bulk-transfer.md).
 */
@NullMarked
package io.capstan.server.bulk;

import org.jspecify.annotations.NullMarked;
