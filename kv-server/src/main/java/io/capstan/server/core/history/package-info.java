/**
 * What one shard keeps of a STRONG keyspace with history: revisions of rows, the order of their
 * changes, and leases; and transactions on them (protocols.md R18). Pure.
 */
@NullMarked
package io.capstan.server.core.history;

import org.jspecify.annotations.NullMarked;
