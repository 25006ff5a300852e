/**
 * The console's playground, for reading and writing rows interactively and injecting network
 * faults.
 */
@NullMarked
package io.capstan.server.admin.playground;

import org.jspecify.annotations.NullMarked;
