/**
 * The copying of whole slices as SST files, and the writes that wait for it (slice-ingestion.md).
 * Start with {@link io.capstan.server.eventual.ingest.SliceCopier}.
 */
@NullMarked
package io.capstan.server.eventual.ingest;

import org.jspecify.annotations.NullMarked;
