package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.recipes.WaitQueue;
import io.capstan.runtime.Ticker;
import io.capstan.v1.RowRevision;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * Chooses one leader among processes, in the order in which they have asked. Each has a value that
 * others can read while it leads, such as its address.
 *
 * <p>Thread safety: immutable.
 */
public final class Election<V> {
  private final AsyncKeyspace<?, V> keyspace;
  private final Recipe recipe;
  private final Duration ttl;

  /**
   * Who leads.
   *
   * @param token that of its {@link Hold}
   */
  public record Leader<V>(V value, long token) {}

  Election(AsyncKeyspace<?, V> keyspace, String name, Duration ttl) {
    this.keyspace = keyspace;
    this.recipe = new Recipe(keyspace.caller(), name, "election");
    this.ttl = ttl;
  }

  /**
   * Waits to lead, however long others do.
   *
   * @throws UnavailableException when the cluster is lost meanwhile; ask again
   */
  public Hold campaign(V value) {
    ByteString bytes = ByteString.copyFrom(keyspace.value(value));
    return Hold.await(recipe, bytes, ttl, ChronoUnit.FOREVER.getDuration()).orElseThrow();
  }

  /** Who leads now; empty: nobody. */
  public Optional<Leader<V>> leader() {
    return members().first().map(this::leader);
  }

  /**
   * Waits until another one leads.
   *
   * @param token of the leader that is known; 0: none
   * @return empty: not within that time
   */
  public Optional<Leader<V>> awaitLeaderAfter(long token, Duration wait) {
    long endNanos = Recipe.endOf(wait);
    while (true) {
      WaitQueue.Members members = members();
      Optional<RowRevision> later = members.first().filter(row -> row.getCreated() > token);
      long left = endNanos - Ticker.system().nanos();
      if (later.isPresent() || left <= 0) {
        return later.map(this::leader);
      }
      recipe.awaitChange(members.revision(), left);
    }
  }

  private WaitQueue.Members members() {
    return recipe.await("leader", shard -> new WaitQueue(shard, recipe.key()).members());
  }

  private Leader<V> leader(RowRevision row) {
    return new Leader<>(
        keyspace.decodedValue(recipe.name(), row.getValue().toByteArray()), row.getCreated());
  }
}
