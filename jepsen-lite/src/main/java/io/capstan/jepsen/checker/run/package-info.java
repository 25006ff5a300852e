/** A run's availability, latency, and whether it had enough activity for a verdict. No I/O. */
@NullMarked
package io.capstan.jepsen.checker.run;

import org.jspecify.annotations.NullMarked;
