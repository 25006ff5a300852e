/** Tests of cluster membership and metadata. */
@NullMarked
package io.capstan.server.metadata;

import org.jspecify.annotations.NullMarked;
