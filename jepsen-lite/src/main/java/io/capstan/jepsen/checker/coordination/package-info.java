/** Checkers for locks and leases, based on the timestamps of a history's single clock. */
@NullMarked
package io.capstan.jepsen.checker.coordination;

import org.jspecify.annotations.NullMarked;
