/** Both ends of the replica protocol: the proxy for a peer's replica, and the request handler. */
@NullMarked
package io.capstan.server.eventual.remote;

import org.jspecify.annotations.NullMarked;
