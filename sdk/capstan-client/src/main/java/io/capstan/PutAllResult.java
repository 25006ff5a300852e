package io.capstan;

import io.capstan.runtime.Futures;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The result of {@link Keyspace#putAll}, in which each row succeeds or fails independently.
 *
 * @param written the new version of each row that was written
 * @param failed the failure of each row that was not, or may not have been, written
 * @param <K> the type of keys
 */
public record PutAllResult<K>(Map<K, Version> written, Map<K, CapstanException> failed) {
  /** Creates a result with unmodifiable copies of the maps, preserving their order. */
  public PutAllResult {
    written = Collections.unmodifiableMap(new LinkedHashMap<>(written));
    failed = Collections.unmodifiableMap(new LinkedHashMap<>(failed));
  }

  /** Collects the results of puts that have all completed. */
  static <K> PutAllResult<K> of(Map<K, CompletableFuture<Version>> puts) {
    Map<K, Version> written = new LinkedHashMap<>();
    Map<K, CapstanException> failed = new LinkedHashMap<>();
    puts.forEach((key, put) -> {
      try {
        written.put(key, put.join());
      } catch (RuntimeException e) {
        if (Futures.unwrap(e) instanceof CapstanException failure) {
          failed.put(key, failure);
        } else {
          throw e;
        }
      }
    });
    return new PutAllResult<>(written, failed);
  }

  PutAllResult<K> plus(PutAllResult<K> more) {
    Map<K, Version> allWritten = new LinkedHashMap<>(written);
    allWritten.putAll(more.written);
    Map<K, CapstanException> allFailed = new LinkedHashMap<>(failed);
    allFailed.putAll(more.failed);
    return new PutAllResult<>(allWritten, allFailed);
  }

  PutAllResult<K> plus(Collection<K> notTried, CapstanException why) {
    Map<K, CapstanException> more = new LinkedHashMap<>();
    notTried.forEach(key -> more.put(key, why));
    return plus(new PutAllResult<>(Map.of(), more));
  }

  /** Returns the first failure if every put failed as unavailable, otherwise empty. */
  Optional<CapstanException> failureOfAll() {
    boolean unavailable =
        written.isEmpty()
            && failed.values().stream().allMatch(UnavailableException.class::isInstance);
    return unavailable ? failed.values().stream().findFirst() : Optional.empty();
  }

  /**
   * Returns the keys in {@link #written} whose puts were {@linkplain Version#superseded discarded}.
   */
  public Set<K> superseded() {
    Set<K> keys = new LinkedHashSet<>(written.keySet());
    keys.removeIf(key -> !Objects.requireNonNull(written.get(key)).superseded());
    return Collections.unmodifiableSet(keys);
  }

  /** Throws the first failure, if there is one. */
  public void orThrow() {
    if (!failed.isEmpty()) {
      throw Failures.withCallerStack(failed.values().iterator().next());
    }
  }
}
