/** The protocol that migrates slices between shards, as pure state machines (sharding.md R12). */
@NullMarked
package io.capstan.server.core.migration;

import org.jspecify.annotations.NullMarked;
