/**
 * The network namespace backend. Each node has its own namespace and address, and a bridge between
 * them drops traffic on cut links. Nodes can be any program. Requires Linux, and either root or a
 * user namespace.
 */
@NullMarked
package io.capstan.jepsen.network.netns;

import org.jspecify.annotations.NullMarked;
