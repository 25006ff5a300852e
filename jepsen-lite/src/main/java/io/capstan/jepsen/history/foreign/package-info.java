/**
 * Readers for histories recorded by other test harnesses. The reader of each format ({@code
 * EdnForms}, {@code JsonForms}, {@code LogForms}) produces one form per event, with its position,
 * and {@code JepsenEvents} interprets the fields. The only I/O is on streams supplied by the
 * caller.
 */
@NullMarked
package io.capstan.jepsen.history.foreign;

import org.jspecify.annotations.NullMarked;
