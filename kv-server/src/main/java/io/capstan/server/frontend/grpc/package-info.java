/**
 * The gRPC services, which decode, validate and dispatch requests and encode the responses. They
 * make no replication or consistency decisions.
 */
@NullMarked
package io.capstan.server.frontend.grpc;

import org.jspecify.annotations.NullMarked;
