package io.capstan.server.coordinator.snapshot;

/**
 * The result of a query, and the time of its snapshot.
 *
 * @param timeMillis the latest shard time of any view, as wall-clock time
 */
record TimedResult(QueryResult rows, long timeMillis) {}
