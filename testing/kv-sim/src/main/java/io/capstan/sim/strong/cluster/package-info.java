/** Nodes that run the real STRONG classes on simulated logs, stores and connections. */
@NullMarked
package io.capstan.sim.strong.cluster;

import org.jspecify.annotations.NullMarked;
