/**
 * Partitioning and placement: the mapping from key to token, slice, shard and nodes. Clients and
 * servers must compute identical results, so everything here is a pure function with golden tests.
 * No result depends on input order, hash iteration order, or the machine.
 */
@NullMarked
package io.capstan.ring;

import org.jspecify.annotations.NullMarked;
