/**
 * The simulation of STRONG keyspaces: its plans, faults and clients. Start with {@code StrongRun}.
 */
@NullMarked
package io.capstan.sim.strong;

import org.jspecify.annotations.NullMarked;
