/**
 * The protocols that a node serves. A front end decodes a request, identifies its caller, bounds
 * its memory, and encodes the response. It makes no replication or consistency decisions.
 *
 * <ul>
 *   <li>{@code grpc} has the services of the data port, for clients, operators and other nodes.
 *       Start at {@code KeyValueService}.
 *   <li>{@code http} is the HTTP/1.1 server that the next three packages use. It has no routes.
 *   <li>{@code rest} is the HTTP/JSON API under {@code /v1} on the admin port. Start at {@code
 *       RestApi}.
 *   <li>{@code console} routes the admin port, and serves health checks, metrics, the web console
 *       and its {@code playground}. Start at {@code AdminHttp}.
 *   <li>{@code etcd} is the etcd port, which tells gRPC from HTTP/1.1. Its services are in the
 *       kv-etcd module.
 * </ul>
 *
 * <p>The Java client routes its own operations, so its pipelines call the local {@code
 * Coordinator}. Unary gRPC, HTTP and etcd requests go through {@code coordinator.gateway.Gateway},
 * which forwards them to another node if necessary.
 *
 * <p>Requests arrive on event loops, which must not block. An exception while responding is logged,
 * and reaches the client as an error with an unknown outcome.
 */
@NullMarked
package io.capstan.server.frontend;

import org.jspecify.annotations.NullMarked;
