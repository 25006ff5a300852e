/** The check that requests succeed while a healthy majority is reachable. */
@NullMarked
package io.capstan.jepsen.checker.liveness;

import org.jspecify.annotations.NullMarked;
