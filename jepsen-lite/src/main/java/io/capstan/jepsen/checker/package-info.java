/** Side-effect-free consistency checkers, which return UNKNOWN when they cannot decide. */
@NullMarked
package io.capstan.jepsen.checker;

import org.jspecify.annotations.NullMarked;
