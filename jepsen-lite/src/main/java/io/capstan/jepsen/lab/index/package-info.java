/** The workload that tests secondary indexes under faults. Start with {@code IndexRun}. */
@NullMarked
package io.capstan.jepsen.lab.index;

import org.jspecify.annotations.NullMarked;
