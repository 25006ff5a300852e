/** Coordination recipes built on a keyspace with history. */
@NullMarked
package io.capstan.client.recipes;

import org.jspecify.annotations.NullMarked;
