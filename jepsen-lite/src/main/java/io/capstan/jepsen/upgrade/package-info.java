/**
 * The {@code kv lab upgrade} command, which upgrades a cluster to this release and downgrades it
 * again under client load.
 */
@NullMarked
package io.capstan.jepsen.upgrade;

import org.jspecify.annotations.NullMarked;
