/**
 * The Capstan server. {@code Main} is its command line, and each subpackage is one of its parts.
 * The parts form layers, from {@code node}, which wires them together, down to the deterministic
 * state machines in {@code core}. docs/internals/architecture.md draws the layers and says what
 * each part does.
 *
 * <p>To follow a STRONG put, read {@code PipelineStream}, {@code Coordinator}, {@code StrongShard}
 * and its {@code WriteBatcher}, and then, after the Raft log, {@code ShardApplier} and {@code
 * RocksRowStore}.
 */
@NullMarked
package io.capstan.server;

import org.jspecify.annotations.NullMarked;
