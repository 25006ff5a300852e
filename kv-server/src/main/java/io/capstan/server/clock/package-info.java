/** Compares this node's wall clock with its peers', and limits the effect of clock jumps. */
@NullMarked
package io.capstan.server.clock;

import org.jspecify.annotations.NullMarked;
