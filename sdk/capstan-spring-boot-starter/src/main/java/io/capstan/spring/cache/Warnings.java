package io.capstan.spring.cache;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** The warnings of one cache, each of which is logged only once. Thread-safe. */
final class Warnings {
  private static final Log LOG = LogFactory.getLog(CapstanCache.class);

  private final String cache;
  private final Set<String> logged = ConcurrentHashMap.newKeySet();

  Warnings(String cache) {
    this.cache = cache;
  }

  void once(String problem, Object detail) {
    if (logged.add(problem)) {
      LOG.warn("Cache '" + cache + "' " + problem + " (logged only once): " + detail);
    }
  }
}
