/**
 * Statistics for a whole run: availability, latency, and whether it had enough activity for a
 * meaningful verdict. Performs no I/O.
 */
@NullMarked
package io.capstan.jepsen.checker.run;

import org.jspecify.annotations.NullMarked;
