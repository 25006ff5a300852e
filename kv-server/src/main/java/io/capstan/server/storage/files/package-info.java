/**
 * The node's data directory: its identity, its lock, and free disk space. File access goes through
 * {@link FileOps}, so that tests can simulate a full disk, I/O errors and power loss.
 */
@NullMarked
package io.capstan.server.storage.files;

import org.jspecify.annotations.NullMarked;
