/** A faulty network of user-space TCP and gRPC proxies, which needs no privileges. */
@NullMarked
package io.capstan.jepsen.network.proxy;

import org.jspecify.annotations.NullMarked;
