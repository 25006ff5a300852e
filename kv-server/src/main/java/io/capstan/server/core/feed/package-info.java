/**
 * The stored changes of a STRONG keyspace in one shard: appending, importing, trimming and reading
 * (protocols/feed.md R28). This package uses no I/O, clocks, threads or randomness.
 */
@NullMarked
package io.capstan.server.core.feed;

import org.jspecify.annotations.NullMarked;
