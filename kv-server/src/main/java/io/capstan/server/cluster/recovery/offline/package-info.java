/** The recovery of one stopped node as a new cluster (protocols/membership.md R17). */
@NullMarked
package io.capstan.server.cluster.recovery.offline;

import org.jspecify.annotations.NullMarked;
