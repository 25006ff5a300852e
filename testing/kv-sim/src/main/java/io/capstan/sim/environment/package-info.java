/** The simulated time, threads and network that both simulations share. */
@NullMarked
package io.capstan.sim.environment;

import org.jspecify.annotations.NullMarked;
