/** Histories of client operations and their file formats. Does I/O only on the caller's streams. */
@NullMarked
package io.capstan.jepsen.history;

import org.jspecify.annotations.NullMarked;
