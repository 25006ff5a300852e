/**
 * The replicated state of siblings, sets, maps and counters, and its merge (crdts.md Q10). Pure: no
 * I/O, clocks, threads or random numbers.
 */
@NullMarked
package io.capstan.server.core.crdt;

import org.jspecify.annotations.NullMarked;
