/** Minimization of a failing history to the operations that show the violation. No I/O. */
@NullMarked
package io.capstan.jepsen.checker.shrink;

import org.jspecify.annotations.NullMarked;
