package io.capstan.spring.cache;

import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Keyspace;
import java.util.Collection;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.cache.Cache;
import org.springframework.cache.support.AbstractCacheManager;

/** A cache manager that creates caches on first use, all in one keyspace. */
final class Caches extends AbstractCacheManager implements DisposableBean {
  private final Keyspace<String, byte[]> rows;
  private final Outage outage;
  private final CacheProperties properties;
  private final Codec<Object> codec;
  private final Listener listener;

  interface Listener {
    void created(CapstanCache cache);
  }

  Caches(Capstan client, CacheProperties properties, Codec<Object> codec, Listener listener) {
    this.rows =
        client
            .keyspace(properties.keyspace(), Codec.utf8(), Codec.bytes())
            .in(client.newSession())
            .at(properties.clientLevel());
    this.outage = new Outage(rows);
    this.properties = properties;
    this.codec = codec;
    this.listener = listener;
  }

  @Override
  protected Collection<Cache> loadCaches() {
    return properties.ttls().keySet().stream().map(this::getMissingCache).toList();
  }

  @Override
  protected Cache getMissingCache(String name) {
    var cache =
        new CapstanCache(
            name, rows, outage, codec, properties.ttls().getOrDefault(name, properties.ttl()));
    listener.created(cache);
    return cache;
  }

  @Override
  public void destroy() {
    for (String name : getCacheNames()) {
      if (lookupCache(name) instanceof CapstanCache cache) {
        cache.close();
      }
    }
  }
}
