/** Request routing, based on the cached cluster view, the known shard leaders and node health. */
@NullMarked
package io.capstan.client.routing;

import org.jspecify.annotations.NullMarked;
