/** The driver of slice migrations between STRONG shards (sharding.md R12). */
@NullMarked
package io.capstan.server.strong.migration;

import org.jspecify.annotations.NullMarked;
