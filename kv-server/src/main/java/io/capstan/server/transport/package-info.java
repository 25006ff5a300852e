/**
 * The gRPC transport between nodes: the server that hosts all services, and the clients for peers.
 *
 * <p>Three clients keep separate connections in {@code PeerLinks}, so that one kind of traffic
 * cannot delay another. {@code GrpcPeerClient} makes unary calls. {@code ReplicaLinks} carries
 * requests to replicas and {@code ForwardingLinks} the operations of clients, both on a {@code
 * FramedStream}.
 *
 * <p>Callbacks run on event loops and must not block.
 */
@NullMarked
package io.capstan.server.transport;

import org.jspecify.annotations.NullMarked;
