/** Samples of a node's use of CPU, memory, disk and network. */
@NullMarked
package io.capstan.server.observability.resources;

import org.jspecify.annotations.NullMarked;
