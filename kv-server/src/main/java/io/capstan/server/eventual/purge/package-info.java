/** A replica's part in tombstone garbage collection. */
@NullMarked
package io.capstan.server.eventual.purge;

import org.jspecify.annotations.NullMarked;
