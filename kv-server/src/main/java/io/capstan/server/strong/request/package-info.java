/**
 * The request path of a STRONG shard's log. {@link io.capstan.server.strong.request.StrongShard} is
 * the facade for writes, batched by {@link io.capstan.server.strong.request.WriteBatcher}, and
 * reads, confirmed by {@link io.capstan.server.strong.request.LeaderReads}.
 */
@NullMarked
package io.capstan.server.strong.request;

import org.jspecify.annotations.NullMarked;
