/**
 * Raft's gRPC transport: peer addresses and connections, and the interceptors that guard incoming
 * requests.
 */
@NullMarked
package io.capstan.server.replication.ratis.transport;

import org.jspecify.annotations.NullMarked;
