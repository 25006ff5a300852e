/**
 * Checkers for linearizability and sequential consistency. Linearizability is checked per key
 * (Herlihy and Wing 1990, section 3.3): by zones for registers with unique values (Gibbons and
 * Korach 1997, section 4), and otherwise by the search of Wing and Gong (1993) as improved by Lowe
 * (2017). The checkers have no side effects. The caller supplies step, memory and time limits, and
 * exceeding one yields UNKNOWN, never VALID.
 */
@NullMarked
package io.capstan.jepsen.checker.linear;

import org.jspecify.annotations.NullMarked;
