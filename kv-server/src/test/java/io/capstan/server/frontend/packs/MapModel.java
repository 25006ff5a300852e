package io.capstan.server.frontend.packs;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Clocks;
import io.capstan.server.frontend.packs.Request.Read;
import io.capstan.server.frontend.packs.Request.Write;
import io.capstan.v1.GetResult;
import io.capstan.v1.Put;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A map in which each put has one version, and the highest version of a key wins. Values identify
 * their puts, so a put that is applied twice shows two versions. Not thread-safe.
 */
final class MapModel {
  static final Comparator<ByteString> VERSION_ORDER =
      ByteString.unsignedLexicographicalComparator();
  static final long SHORT_TTL_MILLIS = 1;
  static final long LONG_TTL_MILLIS = Duration.ofDays(1).toMillis();

  private final Map<ByteString, Written> byValue = new HashMap<>();
  private final Map<ByteString, NavigableMap<ByteString, Write>> versionsByKey = new HashMap<>();

  private static final class Written {
    final Write write;
    final ByteString predecessor;
    ByteString version = ByteString.EMPTY;
    int unrefusedAttempts;

    Written(Write write, ByteString predecessor) {
      this.write = write;
      this.predecessor = predecessor;
    }
  }

  void sent(Write write) {
    byValue.computeIfAbsent(
            write.put().getValue(), value -> new Written(write, latestVersion(write.key())))
        .unrefusedAttempts++;
  }

  /** Records that one attempt has ended with a definite error. */
  void refused(Write write) {
    Written written = written(write.put().getValue());
    written.unrefusedAttempts--;
    assertTrue(
        !isRefused(write) || written.version.isEmpty(), () -> "refused but applied: " + write);
  }

  /** Returns true if no attempt of the put can have had an effect. */
  boolean isRefused(Write write) {
    return written(write.put().getValue()).unrefusedAttempts == 0;
  }

  /** Checks the version that a response reports for a value. */
  void observed(ByteString value, ByteString version) {
    Written written = written(value);
    Write write = written.write;
    assertTrue(written.unrefusedAttempts > 0, () -> "refused but applied: " + write);
    assertTrue(
        written.version.isEmpty() || written.version.equals(version),
        () -> "two versions of " + write);
    assertTrue(
        VERSION_ORDER.compare(version, written.predecessor) > 0,
        () -> "ordered before an earlier put: " + write);
    written.version = version;
    assertEquals(
        write,
        versions(write.key()).computeIfAbsent(version, unused -> write),
        "two puts share a version");
  }

  void check(Read read, GetResult result) {
    if (!result.getFound()) {
      assertTrue(read.floor().isEmpty() || mayHaveExpired(read), () -> "no row for " + read);
      return;
    }
    Write write = written(result.getValue()).write;
    assertEquals(write.key(), read.key(), "the row of another key");
    observed(result.getValue(), result.getVersion());
    assertTrue(
        VERSION_ORDER.compare(result.getVersion(), read.floor()) >= 0,
        () -> read + " returned the stale " + write);
    long ttl = write.put().getTtlMillis();
    long expiry = ttl == 0 ? 0 : Clocks.system().millis() + ttl;
    assertTrue(
        Math.abs(result.getExpiresAtMillis() - expiry) < LONG_TTL_MILLIS / 2,
        () -> "wrong expiry of " + write);
  }

  /** Returns the highest version that any response has reported, or the empty string. */
  ByteString latestVersion(ByteString key) {
    return versions(key).isEmpty() ? ByteString.EMPTY : versions(key).lastKey();
  }

  /** Returns the rows that remain once all puts have ended and the short TTLs have passed. */
  Map<ByteString, ByteString> finalRows() {
    return versionsByKey.values().stream()
        .filter(versions -> !versions.isEmpty())
        .map(versions -> versions.lastEntry().getValue().put())
        .filter(put -> put.getTtlMillis() != SHORT_TTL_MILLIS)
        .collect(Collectors.toMap(Put::getKey, Put::getValue));
  }

  private boolean mayHaveExpired(Read read) {
    return byValue.values().stream()
        .filter(each -> each.write.key().equals(read.key()) && each.unrefusedAttempts > 0)
        .filter(each -> each.write.put().getTtlMillis() == SHORT_TTL_MILLIS)
        .anyMatch(each ->
            each.version.isEmpty() || VERSION_ORDER.compare(each.version, read.floor()) >= 0);
  }

  private Written written(ByteString value) {
    return requireNonNull(byValue.get(value), "a value that no put has");
  }

  private NavigableMap<ByteString, Write> versions(ByteString key) {
    return versionsByKey.computeIfAbsent(key, unused -> new TreeMap<>(VERSION_ORDER));
  }
}
