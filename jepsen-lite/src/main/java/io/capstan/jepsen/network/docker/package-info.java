/**
 * The Docker backend, for testing the shipped image. Each node runs in a local container and is
 * isolated by disconnecting it from the peer network; individual links cannot be cut. Docker is
 * controlled through its CLI, so the distribution needs no additional dependency.
 */
@NullMarked
package io.capstan.jepsen.network.docker;

import org.jspecify.annotations.NullMarked;
