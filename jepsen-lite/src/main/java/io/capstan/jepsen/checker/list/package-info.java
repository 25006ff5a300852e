/** Checkers for append-only lists. They have no side effects. */
@NullMarked
package io.capstan.jepsen.checker.list;

import org.jspecify.annotations.NullMarked;
