/**
 * Minimization of a failing history to the operations needed to show the violation. Performs no
 * I/O.
 */
@NullMarked
package io.capstan.jepsen.checker.shrink;

import org.jspecify.annotations.NullMarked;
