/**
 * Gets, puts and scans of last-write-wins rows and linearizable registers in EVENTUAL keyspaces:
 * quorum sizes, stamps, session floors, and retries after a slice has moved.
 */
@NullMarked
package io.capstan.server.coordinator.eventual;

import org.jspecify.annotations.NullMarked;
