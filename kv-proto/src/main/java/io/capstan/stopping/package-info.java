/**
 * The check of whether nodes can stop without costing a quorum its majority. Nodes run it for
 * {@code /can-stop}, and {@code kv} runs it itself, so that it also works with earlier releases.
 */
@NullMarked
package io.capstan.stopping;

import org.jspecify.annotations.NullMarked;
