/** Checkers of locks and leases, by the times of a history's one clock. */
@NullMarked
package io.capstan.jepsen.checker.coordination;

import org.jspecify.annotations.NullMarked;
