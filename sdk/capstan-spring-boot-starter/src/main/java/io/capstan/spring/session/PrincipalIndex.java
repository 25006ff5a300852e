package io.capstan.spring.session;

import io.capstan.Entry;
import io.capstan.Keyspace;
import java.time.Duration;
import java.util.List;

/**
 * An index from users to a superset of their sessions. An entry is written before its session and
 * outlives it, so a lookup misses none. Readers must check each session's row.
 */
record PrincipalIndex(Keyspace<String, String> entries) {
  /** Covers the delay until the session is written, and clock differences between shards. */
  private static final Duration TTL_MARGIN = Duration.ofHours(2);

  void add(String key, SessionRow row) {
    if (!row.principal().isEmpty()) {
      entries.put(
          entryKey(key, row), key, row.ttl().isZero() ? Duration.ZERO : row.ttl().plus(TTL_MARGIN));
    }
  }

  void remove(String key, SessionRow row) {
    if (!row.principal().isEmpty()) {
      entries.delete(entryKey(key, row));
    }
  }

  List<String> keysOf(String principal) {
    return entries.scan(prefix(principal)).map(Entry::value).distinct().toList();
  }

  /**
   * Includes the timeout, so that a slow request with an older one cannot shorten an entry's TTL.
   */
  static String entryKey(String key, SessionRow row) {
    return prefix(row.principal()) + key + "/" + row.timeout();
  }

  /** Returns a hash tag, which keeps a user's entries in one shard. */
  private static String prefix(String principal) {
    return "{" + principal + "}/";
  }
}
