/**
 * The console's playground, for reading and writing rows interactively and injecting network
 * faults.
 */
@NullMarked
package io.capstan.server.frontend.console.playground;

import org.jspecify.annotations.NullMarked;
