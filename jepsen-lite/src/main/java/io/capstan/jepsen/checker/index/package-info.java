/** The checker of index queries. It has no side effects. */
@NullMarked
package io.capstan.jepsen.checker.index;

import org.jspecify.annotations.NullMarked;
