/**
 * Request execution from the first attempt to the final outcome: retries, backoff, deadlines, and
 * whether a failed write is definite or unknown (writes.md R7).
 */
@NullMarked
package io.capstan.client.retry;

import org.jspecify.annotations.NullMarked;
