/**
 * The session token, a compact record of the versions that a client has seen. It is small enough to
 * send with each request and between processes. This package uses no I/O, clocks, threads or
 * randomness.
 */
@NullMarked
package io.capstan.session;

import org.jspecify.annotations.NullMarked;
