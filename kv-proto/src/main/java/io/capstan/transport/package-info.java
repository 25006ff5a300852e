/** The gRPC channels and TLS support with which nodes and clients connect to a node. */
@NullMarked
package io.capstan.transport;

import org.jspecify.annotations.NullMarked;
