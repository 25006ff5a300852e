/** Seeded request generators and the checks for their histories. Performs no I/O. */
@NullMarked
package io.capstan.jepsen.workload;

import org.jspecify.annotations.NullMarked;
