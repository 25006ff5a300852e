/**
 * The request path of a STRONG shard's log. {@link io.capstan.server.replication.log.StrongShard}
 * is the facade for writes, batched by {@link io.capstan.server.replication.log.WriteBatcher}, and
 * reads, confirmed by {@link io.capstan.server.replication.log.LeaderReads}.
 */
@NullMarked
package io.capstan.server.replication.log;

import org.jspecify.annotations.NullMarked;
