/** The recovery of single shards by the running survivors (protocols/recovery.md R27). */
@NullMarked
package io.capstan.server.cluster.recovery.online;

import org.jspecify.annotations.NullMarked;
