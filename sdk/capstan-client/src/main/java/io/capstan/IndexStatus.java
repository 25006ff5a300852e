package io.capstan;

import java.util.List;

/**
 * An index and its state, as the leaders of the shards report it. During a build, the counts cover
 * the rows that it has reached.
 *
 * @param fields the JSON pointers of the fields, in the order in which they sort
 * @param ready whether every shard has reported, and serves queries
 * @param shards the number of shards that may have rows of the keyspace
 * @param readyShards the number of those that serve queries
 * @param silentShards the shards that have not reported, whose rows the counts lack
 * @param indexedRows the rows that have entries
 * @param skippedRows the rows without entries, because they are not JSON or lack a usable field
 * @param oversizedRows the rows without entries, because their fields exceed a limit of indexes
 * @param entryBytes the size of the entries in one copy, before compression
 */
public record IndexStatus(
    String name,
    List<String> fields,
    boolean ready,
    int shards,
    int readyShards,
    List<Integer> silentShards,
    long indexedRows,
    long skippedRows,
    long oversizedRows,
    long entryBytes) {
  /** Creates a status with unmodifiable copies of the lists. */
  public IndexStatus {
    fields = List.copyOf(fields);
    silentShards = List.copyOf(silentShards);
  }

  static IndexStatus of(io.capstan.v1.IndexStatus raw) {
    return new IndexStatus(
        raw.getDefinition().getName(),
        raw.getDefinition().getFieldsList(),
        raw.getReady(),
        raw.getShards(),
        raw.getReadyShards(),
        raw.getSilentShardsList(),
        raw.getIndexedRows(),
        raw.getSkippedRows(),
        raw.getOversizedRows(),
        raw.getEntryBytes());
  }
}
