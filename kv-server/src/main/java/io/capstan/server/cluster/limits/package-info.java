/** The comparison of keyspaces with their size limits. The coordinator enforces its results. */
@NullMarked
package io.capstan.server.cluster.limits;

import org.jspecify.annotations.NullMarked;
