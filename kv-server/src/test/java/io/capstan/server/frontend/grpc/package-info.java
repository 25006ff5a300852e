/** Tests of the gRPC services and their request validation. */
@NullMarked
package io.capstan.server.frontend.grpc;

import org.jspecify.annotations.NullMarked;
