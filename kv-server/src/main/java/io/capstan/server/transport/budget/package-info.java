/**
 * The memory budget of the gRPC ports, which covers a call from its first received byte to its last
 * sent byte. Start with {@link io.capstan.server.transport.budget.GrpcMemory}.
 */
@NullMarked
package io.capstan.server.transport.budget;

import org.jspecify.annotations.NullMarked;
