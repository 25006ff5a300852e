/**
 * Anti-entropy: repairs replicas that differ, and rebuilds a replica that lost rows. Start with
 * {@code AntiEntropy}.
 */
@NullMarked
package io.capstan.server.eventual.antientropy;

import org.jspecify.annotations.NullMarked;
