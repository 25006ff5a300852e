/**
 * The {@code kv demo} command, which isolates the leader of a temporary cluster and narrates the
 * results. It checks them against docs/guarantees.md and ends with the report card of a short run.
 */
@NullMarked
package io.capstan.jepsen.demo;

import org.jspecify.annotations.NullMarked;
