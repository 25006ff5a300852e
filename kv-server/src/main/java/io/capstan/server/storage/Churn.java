package io.capstan.server.storage;

/**
 * The cumulative writes to the rows of one keyspace.
 *
 * @param era a number that changes with every bulk change, such as an ingestion or a reopening.
 *     Totals of different eras cannot be compared
 * @param entries the number of puts and deletes
 * @param bytes the size of their keys and values
 */
public record Churn(long era, long entries, long bytes) {}
