/**
 * The deterministic state machine that every replica of a shard runs over the same log, so that all
 * reach the same rows, deduplication table and outcomes. It uses no I/O, clocks, threads or
 * randomness, and depends only on the JDK, protobuf and kv-proto. Start with {@link
 * io.capstan.server.core.Transition}, then {@link io.capstan.server.core.ShardState}.
 */
@NullMarked
package io.capstan.server.core;

import org.jspecify.annotations.NullMarked;
