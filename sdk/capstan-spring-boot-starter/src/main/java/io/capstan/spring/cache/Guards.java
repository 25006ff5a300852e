package io.capstan.spring.cache;

import io.capstan.spring.codec.KeyForm;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.springframework.util.ConcurrentReferenceHashMap;

/**
 * The contents of one cache's guards. A guard is a row that lists the claims of the keys in a group
 * whose entries are valid, newest first. If there is no guard, every entry is valid, because
 * release 4 wrote none.
 *
 * <p>Only {@code equals} can compare two keys of a group, so this class remembers the keys that the
 * application has used. A write drops every claim that may belong to an equal key. Thread-safe.
 */
final class Guards {
  private static final int CLAIMS_MAX = 256;
  private static final int KEYS_MAX = 100_000;

  private final String prefix;

  /** The keys by claim. The garbage collector removes them when memory is short. */
  private final Map<String, Object> keys = new ConcurrentReferenceHashMap<>();

  private record Known(Object key, Address address) {}

  Guards(String prefix) {
    this.prefix = prefix;
  }

  void remember(Address at, Object key) {
    if (at.guard() != null) {
      if (keys.size() >= KEYS_MAX) {
        keys.clear(); // An unknown key only causes misses.
      }
      keys.put(at.claim(), key);
    }
  }

  /** Returns the row with the valid entry of a key or of an equal key, if there can be one. */
  Optional<String> validRow(Address at, Optional<byte[]> guard) {
    if (guard.isEmpty() || claims(guard.get()).contains(at.claim())) {
      return Optional.of(at.row());
    }
    return known(at.claim())
        .flatMap(own ->
            claims(guard.get()).stream()
                .filter(claim -> own.key.equals(keys.get(claim)))
                .flatMap(claim -> known(claim).stream())
                .filter(other -> other.key.equals(own.key))
                .map(other -> other.address.row())
                .findFirst());
  }

  /** Returns the claims that a write of a key may keep, because their keys are known to differ. */
  List<String> unrelatedClaims(Address at, byte[] guard) {
    Optional<Known> own = known(at.claim());
    return claims(guard).stream()
        .filter(claim ->
            own.isPresent() && known(claim).filter(other -> differ(own.get(), other)).isPresent())
        .limit(CLAIMS_MAX - 1)
        .toList();
  }

  static byte[] encode(List<String> claims) {
    return String.join("\n", claims).getBytes(StandardCharsets.UTF_8);
  }

  private static List<String> claims(byte[] guard) {
    return new String(guard, StandardCharsets.UTF_8).lines().toList();
  }

  private static boolean differ(Known one, Known other) {
    return !one.address.row().equals(other.address.row())
        && !one.key.equals(other.key)
        && !other.key.equals(one.key);
  }

  /** Returns the key of a claim, unless it is unknown or the application has changed it since. */
  private Optional<Known> known(String claim) {
    try {
      return Optional.ofNullable(keys.get(claim))
          .flatMap(key -> KeyForm.of(key).map(form -> new Known(key, Address.of(prefix, form))))
          .filter(known -> known.address.claim().equals(claim));
    } catch (RuntimeException changed) {
      return Optional.empty();
    }
  }
}
