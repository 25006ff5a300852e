/**
 * The request path for clients that do not route: unary gRPC, HTTP and etcd. It forwards requests,
 * merges session tokens and combines reads that span nodes, as the Java client does for itself.
 */
@NullMarked
package io.capstan.server.coordinator.gateway;

import org.jspecify.annotations.NullMarked;
