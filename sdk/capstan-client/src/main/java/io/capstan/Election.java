package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.internal.sdk.recipe.LockRows;
import io.capstan.internal.sdk.recipe.Waiters;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Ticker;
import io.capstan.v1.KeyRange;
import io.capstan.v1.RowRevision;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * A leader election among processes. In a keyspace with history, candidates become leader in the
 * order they joined. Each publishes a value, such as its address, that other processes can read
 * while it leads. Immutable.
 *
 * @param <V> the type of the values that candidates publish
 */
public final class Election<V> {
  private final AsyncKeyspace<?, V> keyspace;
  private final Recipe recipe;
  private final Duration ttl;

  /**
   * The leader of an election.
   *
   * @param token the fencing token of the leader's {@link Hold}
   * @param value the value that the leader passed to {@link Election#campaign}
   * @param <V> the type of the value
   */
  public record Leader<V>(V value, long token) {}

  Election(AsyncKeyspace<?, V> keyspace, String name, Duration ttl) {
    this.keyspace = keyspace;
    this.recipe = new Recipe(keyspace.caller(), name, "election");
    this.ttl = ttl;
  }

  /**
   * Blocks, without a time limit, until this candidate is the leader. Close the returned hold to
   * resign.
   *
   * @throws UnavailableException if the cluster becomes unreachable while waiting; the call can be
   *     retried
   */
  public Hold campaign(V value) {
    ByteString bytes = ByteString.copyFrom(keyspace.value(value));
    return Hold.await(recipe, bytes, ttl, ChronoUnit.FOREVER.getDuration()).orElseThrow();
  }

  /** Returns the current leader, or empty if there is none. */
  public Optional<Leader<V>> leader() {
    return RowLock.choose(
        recipe, lock -> lock.holder().map(this::leader), () -> first().row().map(this::leader));
  }

  /**
   * Blocks until there is a leader with a token higher than {@code token}.
   *
   * @param token the token of the last known leader, or 0 if none is known
   * @return the new leader, or empty if {@code wait} elapsed first
   */
  public Optional<Leader<V>> awaitLeaderAfter(long token, Duration wait) {
    long endNanos = Recipe.endOf(wait);
    return RowLock.choose(
        recipe,
        lock -> lock.awaitHolderAfter(token, endNanos).map(this::leader),
        () -> awaitFirstAfter(token, endNanos));
  }

  private Optional<Leader<V>> awaitFirstAfter(long token, long endNanos) {
    while (true) {
      Waiters.First first = first();
      Optional<RowRevision> later = first.row().filter(row -> row.getCreated() > token);
      long left = endNanos - Ticker.system().nanos();
      if (later.isPresent() || left <= 0) {
        return later.map(this::leader);
      }
      // While there is a leader, other candidates come and go without effect.
      KeyRange keys = first.row().map(row -> KeyRanges.one(row.getKey())).orElseGet(recipe::rows);
      recipe.awaitChange(keys, first.revision(), left);
    }
  }

  private Waiters.First first() {
    return recipe.await("leader", recipe.waiters()::first);
  }

  private Leader<V> leader(LockRows.Holder holder) {
    return new Leader<>(
        keyspace.decodedValue(recipe.name(), holder.value().toByteArray()), holder.token());
  }

  private Leader<V> leader(RowRevision row) {
    return new Leader<>(
        keyspace.decodedValue(recipe.name(), row.getValue().toByteArray()), row.getCreated());
  }
}
