/** Tests of cluster membership and metadata. */
@NullMarked
package io.capstan.server.cluster.metadata;

import org.jspecify.annotations.NullMarked;
