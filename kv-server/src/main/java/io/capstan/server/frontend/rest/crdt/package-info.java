/** The HTTP routes for counters, sets and maps, for which a node acts as the CRDT client. */
@NullMarked
package io.capstan.server.frontend.rest.crdt;

import org.jspecify.annotations.NullMarked;
