/** Moves replicas and leaders to match the planned placement, and replaces failed nodes. */
@NullMarked
package io.capstan.server.cluster.placement;

import org.jspecify.annotations.NullMarked;
