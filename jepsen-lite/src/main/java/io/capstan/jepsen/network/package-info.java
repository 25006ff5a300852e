/**
 * Networks whose links between nodes can be cut, delayed and observed. The subpackages implement
 * them with proxies, network namespaces and Docker.
 */
@NullMarked
package io.capstan.jepsen.network;

import org.jspecify.annotations.NullMarked;
