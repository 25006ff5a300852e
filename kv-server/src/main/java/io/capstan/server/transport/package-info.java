/**
 * The gRPC transport between nodes: the server that hosts all services, and the clients for peers.
 * Callbacks run on event loops and must not block.
 */
@NullMarked
package io.capstan.server.transport;

import org.jspecify.annotations.NullMarked;
