/**
 * The rolling upgrade from an earlier release, which can be rolled back until an operator finishes
 * it.
 */
@NullMarked
package io.capstan.server.cluster.upgrade;

import org.jspecify.annotations.NullMarked;
