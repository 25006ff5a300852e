/**
 * The watch logic that the Java client and the HTTP API share. This package uses no I/O, clocks,
 * threads or randomness.
 */
@NullMarked
package io.capstan.watch;

import org.jspecify.annotations.NullMarked;
