/**
 * The network layer: one pipelined stream per node, and unary administrative calls. This is the
 * only client package that uses gRPC stubs and streams.
 */
@NullMarked
package io.capstan.client.transport;

import org.jspecify.annotations.NullMarked;
