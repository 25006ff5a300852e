/** A node's readiness and status, and the administrative operations on its local replicas. */
@NullMarked
package io.capstan.server.cluster.status;

import org.jspecify.annotations.NullMarked;
