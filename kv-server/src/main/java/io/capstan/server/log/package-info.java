/**
 * The contract between a replicated log and its state machine, which the STRONG shards and the
 * metadata both implement.
 */
@NullMarked
package io.capstan.server.log;

import org.jspecify.annotations.NullMarked;
