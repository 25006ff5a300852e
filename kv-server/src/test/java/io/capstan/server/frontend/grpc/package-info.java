/** Tests of what the services accept, refuse and answer. */
@NullMarked
package io.capstan.server.frontend.grpc;

import org.jspecify.annotations.NullMarked;
