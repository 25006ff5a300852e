/** The files of Raft logs: their directories, integrity checks, purging and offline repair. */
@NullMarked
package io.capstan.server.strong.raft.storage;

import org.jspecify.annotations.NullMarked;
