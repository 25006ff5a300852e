/**
 * Histories of client operations, and their file formats. The only I/O is on streams supplied by
 * the caller.
 */
@NullMarked
package io.capstan.jepsen.history;

import org.jspecify.annotations.NullMarked;
