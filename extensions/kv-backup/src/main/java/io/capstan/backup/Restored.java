package io.capstan.backup;

/** The number of rows written to a keyspace, and the number skipped because they had expired. */
record Restored(long rows, long expired) {}
