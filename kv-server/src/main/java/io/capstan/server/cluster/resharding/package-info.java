/** The planning of shard splits and merges, at an operator's request or by policy. */
@NullMarked
package io.capstan.server.cluster.resharding;

import org.jspecify.annotations.NullMarked;
