/**
 * Checkers based on which writes a read may have observed and which writes are certainly newer:
 * session guarantees (Terry et al. 1994), the final state after quiescence, and staleness (Golab,
 * Li and Shah 2011). They have no side effects.
 *
 * <p>A write is newer than another on the same key if it started after the other completed or was
 * read. A STRONG keyspace always respects this order. An EVENTUAL keyspace does so as long as
 * client clock skew is smaller than the gap between such writes. Concurrent writes are unordered,
 * and a value written several times may come from any of those writes, so an INVALID verdict is
 * always a real violation. Workloads with unique values detect the most violations.
 */
@NullMarked
package io.capstan.jepsen.checker.version;

import org.jspecify.annotations.NullMarked;
