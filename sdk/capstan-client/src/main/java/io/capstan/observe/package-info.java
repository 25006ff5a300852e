/**
 * Listeners for {@link io.capstan.Capstan.Builder#listener}. Each needs the library that it is
 * named after, which the program must have on its class path.
 */
@NullMarked
package io.capstan.observe;

import org.jspecify.annotations.NullMarked;
