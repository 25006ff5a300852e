/**
 * A simulator of clusters that serve EVENTUAL keyspaces: the server's own classes, on a machine, a
 * network, clocks and disks that a seed decides on. One thread runs all of it, so that the same
 * seed gives the same run.
 */
@NullMarked
package io.capstan.sim;

import org.jspecify.annotations.NullMarked;
