/** The repair of shard layouts and closed shards, which both kinds of recovery share. */
@NullMarked
package io.capstan.server.cluster.recovery;

import org.jspecify.annotations.NullMarked;
