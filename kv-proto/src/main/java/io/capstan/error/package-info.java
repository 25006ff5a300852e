/**
 * The table of request failures that servers, clients, the shell and the documentation share. Each
 * failure states whether the request definitely had no effect and whether it may be retried. This
 * package uses no I/O, clocks, threads or randomness.
 */
@NullMarked
package io.capstan.error;

import org.jspecify.annotations.NullMarked;
