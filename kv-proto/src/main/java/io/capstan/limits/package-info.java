/**
 * The size limits of requests. Clients check them before sending and servers after receiving, with
 * the same functions. This package uses no I/O, clocks, threads or randomness.
 */
@NullMarked
package io.capstan.limits;

import org.jspecify.annotations.NullMarked;
