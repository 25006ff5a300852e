package io.capstan;

/** The live statistics of a {@linkplain Capstan.Builder#nearCache near cache}. Thread-safe. */
public final class NearCache {
  private final String keyspace;
  private final io.capstan.client.NearCache cache;

  NearCache(String keyspace, io.capstan.client.NearCache cache) {
    this.keyspace = keyspace;
    this.cache = cache;
  }

  /** Returns the name of the cached keyspace. */
  public String keyspace() {
    return keyspace;
  }

  /** Returns the number of EVENTUAL and BOUNDED reads that needed no request of their own. */
  public long hits() {
    return cache.hits();
  }

  /** Returns the number of EVENTUAL and BOUNDED reads that went to the cluster. */
  public long misses() {
    return cache.misses();
  }

  /** Returns the approximate heap usage of the cached rows. */
  public long bytes() {
    return cache.bytes();
  }
}
