/**
 * Client session state: the per-shard request ids that make writes safe to retry (writes.md R6),
 * and the floors, or minimum versions, that SESSION reads must reflect (quorums.md Q7).
 */
@NullMarked
package io.capstan.client.session;

import org.jspecify.annotations.NullMarked;
