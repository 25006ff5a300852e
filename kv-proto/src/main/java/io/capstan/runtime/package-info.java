/**
 * Clocks, threads and randomness. Only this package obtains them from the system. Other code
 * receives them as arguments, so that tests can replace them.
 */
@NullMarked
package io.capstan.runtime;

import org.jspecify.annotations.NullMarked;
