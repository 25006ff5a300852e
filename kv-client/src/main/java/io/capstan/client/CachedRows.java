package io.capstan.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.github.benmanes.caffeine.cache.AsyncCache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.protobuf.ByteString;
import io.capstan.client.CacheFreshness.Mark;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.KeySlices;
import io.capstan.session.SessionToken;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a near cache during one unbroken run of its feed. Thread-safe.
 *
 * <p>An entry is added before its <em>fill</em>, a STRONG read, is sent, and any change of the key
 * removes it. An entry that is present therefore reflects all changes that have been received.
 *
 * <p>Keys are Latin-1 strings, which stay fast if their hashes collide.
 */
final class CachedRows implements NearCache.PageListener {
  /** The approximate heap usage of an entry, beyond its key, value and session floors. */
  private static final int OVERHEAD_BYTES = 400;

  /** The size from which G1 may give an array whole regions, of up to twice its size. */
  private static final int HUMONGOUS_BYTES = 512 << 10;

  static final int DELETIONS_MAX = 128;

  private record Deletion(KeyRange range, long endNanos) {}

  /** A completed fill, which has identity because its rows come from one state of each shard. */
  static final class Fill {
    final SessionToken floors;
    final long endNanos;
    private final int bytes;

    Fill(SessionToken floors, long endNanos) {
      this.floors = floors;
      this.endNanos = endNanos;
      this.bytes = 2 * floors.toBytes().length;
    }
  }

  /** A row or its absence. The arrays are never exposed. */
  record Entry(Optional<Value> row, Fill fill) {
    Optional<Value> copy() {
      return row.map(
          held -> new Value(held.bytes().clone(), held.version().clone(), held.expiresAt()));
    }
  }

  private final io.capstan.v1.Keyspace keyspace;
  private final CacheFreshness freshness;
  private final AsyncCache<String, Entry> entries;

  /**
   * The client's range deletions, latest first. The last of a full list stands for all earlier
   * ones.
   */
  private volatile List<Deletion> deletions = List.of();

  CachedRows(io.capstan.v1.Keyspace keyspace, long maxBytes, CacheFreshness freshness) {
    this.keyspace = keyspace;
    this.freshness = freshness;
    this.entries =
        Caffeine.newBuilder()
            .executor(Runnable::run) // evicting costs less than waking another thread
            .maximumWeight(maxBytes)
            .weigher(CachedRows::weight)
            .buildAsync();
  }

  private static int weight(String key, Entry entry) {
    int value = entry.row.map(row -> row.bytes().length).orElse(0);
    return OVERHEAD_BYTES
        + key.length()
        + entry.fill.bytes
        + (value < HUMONGOUS_BYTES ? value : 2 * value);
  }

  int incarnation() {
    return keyspace.getIncarnation();
  }

  long bytes() {
    return entries.synchronous().policy().eviction().orElseThrow().weightedSize().orElse(0);
  }

  Mark now() {
    return freshness.now();
  }

  /** Returns a time as of which the keys' entries are fresh, if they are looked up afterward. */
  Mark proof(List<ByteString> keys) {
    Mark oldest = freshness.proof(KeySlices.of(keyspace, keys.get(0)));
    for (int i = 1; i < keys.size(); i++) {
      oldest = oldest.earliest(freshness.proof(KeySlices.of(keyspace, keys.get(i))));
    }
    return oldest;
  }

  @Nullable CompletableFuture<Entry> get(ByteString key) {
    return entries.getIfPresent(text(key));
  }

  /**
   * Returns the existing entry, or adds the given one and returns null. The caller must then
   * complete it from a fill that it sends afterward, or cancel it.
   */
  @Nullable CompletableFuture<Entry> putIfAbsent(ByteString key, CompletableFuture<Entry> entry) {
    return entries.asMap().putIfAbsent(text(key), entry);
  }

  @Override
  public void onPage(ChangesResult page, long sentNanos) {
    page.getChangesList().forEach(change -> invalidate(change.getKey()));
    freshness.advance(page.getFeed(), sentNanos);
  }

  void invalidate(ByteString key) {
    entries.synchronous().invalidate(text(key));
  }

  /** Records the end of a range deletion. Finding its entries now would visit the whole cache. */
  synchronized void deleted(KeyRange range) {
    List<Deletion> latest = new ArrayList<>(deletions);
    latest.removeIf(earlier -> earlier.range.equals(range));
    latest.add(0, new Deletion(range, now().nanos()));
    if (latest.size() > DELETIONS_MAX) {
      latest.remove(DELETIONS_MAX);
      int last = DELETIONS_MAX - 1;
      latest.set(last, new Deletion(KeyRanges.ALL, latest.get(last).endNanos));
    }
    deletions = latest;
  }

  /** Removes the keys that are in a deleted range, unless the feed has passed that deletion. */
  void invalidateDeleted(List<ByteString> keys, Mark proof) {
    List<Deletion> latest = deletions;
    for (int i = 0; i < latest.size() && proof.nanos() - latest.get(i).endNanos <= 0; i++) {
      for (ByteString key : keys) {
        if (KeyRanges.contains(latest.get(i).range, key)) {
          invalidate(key);
        }
      }
    }
  }

  private static String text(ByteString key) {
    return key.toString(ISO_8859_1);
  }
}
