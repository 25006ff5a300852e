/**
 * Consistency checkers for histories. They have no side effects, and return UNKNOWN when they
 * cannot decide.
 */
@NullMarked
package io.capstan.jepsen.checker;

import org.jspecify.annotations.NullMarked;
