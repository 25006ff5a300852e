/**
 * The multi-version storage of a STRONG keyspace with history in one shard: row revisions, the
 * ordered change log, leases and transactions (state-machine.md R18). Deterministic, with no I/O of
 * its own.
 */
@NullMarked
package io.capstan.server.core.history;

import org.jspecify.annotations.NullMarked;
