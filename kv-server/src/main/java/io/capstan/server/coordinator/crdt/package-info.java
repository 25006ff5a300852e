/**
 * Operations on siblings, sets, maps and counters (crdts.md Q10), which enter through {@link
 * io.capstan.server.coordinator.crdt.SiblingsOperations}. The {@code LegacyPart} classes present a
 * CRDT as the part rows of release 2, which scans, range deletions and restores also use.
 */
@NullMarked
package io.capstan.server.coordinator.crdt;

import org.jspecify.annotations.NullMarked;
