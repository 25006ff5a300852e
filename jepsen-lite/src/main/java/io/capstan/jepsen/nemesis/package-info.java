/**
 * Fault injection: the catalog of network, process, clock, disk and membership faults, their
 * schedule, and the evidence that each took effect.
 */
@NullMarked
package io.capstan.jepsen.nemesis;

import org.jspecify.annotations.NullMarked;
