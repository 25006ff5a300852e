/**
 * A node's side of restores that ingest SST files (decision 035). Start with {@code LoadRequests}.
 */
@NullMarked
package io.capstan.server.cluster.load;

import org.jspecify.annotations.NullMarked;
