/** Raft's gRPC transport: peer addresses, connections, and the interceptors for peer requests. */
@NullMarked
package io.capstan.server.replication.ratis.transport;

import org.jspecify.annotations.NullMarked;
