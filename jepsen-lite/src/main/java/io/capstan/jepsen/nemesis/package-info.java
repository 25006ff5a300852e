/**
 * Fault injection. Covers network partitions, delays, and message loss, duplication and reordering
 * ({@link io.capstan.jepsen.nemesis.ProxyNetwork}, {@link
 * io.capstan.jepsen.nemesis.netns.NetnsNetwork}), duplicated client requests, and process, clock,
 * disk and membership faults.
 */
@NullMarked
package io.capstan.jepsen.nemesis;

import org.jspecify.annotations.NullMarked;
