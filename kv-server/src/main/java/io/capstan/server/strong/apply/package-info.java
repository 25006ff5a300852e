/**
 * The rows of a STRONG shard. {@link io.capstan.server.strong.apply.ShardApplier} applies the log
 * to them, and {@link io.capstan.server.strong.apply.ShardRows} reads them.
 */
@NullMarked
package io.capstan.server.strong.apply;

import org.jspecify.annotations.NullMarked;
