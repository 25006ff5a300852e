/** Moves replicas and leaders to match the planned placement, and replaces failed nodes. */
@NullMarked
package io.capstan.server.rebalance;

import org.jspecify.annotations.NullMarked;
