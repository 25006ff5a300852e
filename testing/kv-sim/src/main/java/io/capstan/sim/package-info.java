/**
 * A deterministic simulator of clusters: EVENTUAL keyspaces here, and STRONG ones in {@code
 * strong}. It runs the real server classes on simulated threads, networks, clocks and disks that a
 * seed controls. Each run uses a single thread, so the same seed always gives the same run.
 */
@NullMarked
package io.capstan.sim;

import org.jspecify.annotations.NullMarked;
