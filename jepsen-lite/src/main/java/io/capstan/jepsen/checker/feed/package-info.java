/** Checkers for change feeds and their readers. They have no side effects. */
@NullMarked
package io.capstan.jepsen.checker.feed;

import org.jspecify.annotations.NullMarked;
