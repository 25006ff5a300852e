/**
 * The definitions of secondary indexes, the extraction and encoding of their values, and the ranges
 * of their queries. The package is pure.
 *
 * <p>Replicas of different releases must derive the same entries from a row, so extraction and
 * encoding are part of the log format, and must never change. They therefore use none of the JDK's
 * parsers. docs/internals/protocols/index-values.md specifies them.
 */
@NullMarked
package io.capstan.index;

import org.jspecify.annotations.NullMarked;
