package io.capstan;

import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;

/**
 * A uniqueness constraint, which gives each value to at most one owner. Each taken value has a
 * <i>claim row</i>, whose key is the value and whose value is the owner's key. The claim commits
 * with the transaction that writes the owner's row. Immutable.
 *
 * <pre>{@code
 * Unique<String, String> emails = client.keyspace("emails").unique();
 * client.transact(tx -> {
 *   emails.claim(tx, user.email(), user.id()); // throws ValueTakenException
 *   tx.put(users, user.id(), user);
 * });
 * }</pre>
 *
 * <p>Give each constraint its own STRONG keyspace without history, and use the constraint in every
 * transaction that sets, changes or deletes the value. Values and owners are compared by their
 * encodings, so normalize case and Unicode first.
 *
 * @param <K> the type of the unique values, which are the keys of the claim rows
 * @param <V> the type of the owners' keys
 */
public final class Unique<K, V> {
  private final Keyspace<K, V> claims;

  Unique(Keyspace<K, V> claims) {
    this.claims = claims;
  }

  /**
   * Claims a value for an owner. If the owner already has the value, the call only removes the
   * claim row's TTL, and so confirms a reservation.
   *
   * @throws ValueTakenException if the value has another owner; this call has then written nothing
   */
  public void claim(TransactionContext tx, K value, V owner) {
    Objects.requireNonNull(owner, "the owner is null");
    Optional<V> other = owner(tx, value).filter(current -> !isSame(current, owner));
    if (other.isPresent()) {
      throw new ValueTakenException(claims.name(), value, other.get());
    }
    tx.put(claims, value, owner);
  }

  /**
   * Claims the value {@code to}, and releases {@code from} if that is another value. Read {@code
   * from} in the same transaction, so that it is the owner's current value.
   *
   * @throws ValueTakenException if {@code to} has another owner; this call has then written nothing
   */
  public void move(TransactionContext tx, K from, K to, V owner) {
    boolean changes = !Arrays.equals(encoded(from), encoded(to));
    claim(tx, to, owner);
    if (changes) {
      release(tx, from, owner);
    }
  }

  /**
   * Frees a value if it belongs to {@code owner}.
   *
   * @return false if the value is free or has another owner, in which case nothing is written
   */
  public boolean release(TransactionContext tx, K value, V owner) {
    Objects.requireNonNull(owner, "the owner is null");
    boolean owned = owner(tx, value).filter(current -> isSame(current, owner)).isPresent();
    if (owned) {
      tx.delete(claims, value);
    }
    return owned;
  }

  /** Returns the owner of a value, or empty if it is free. This is a {@link Keyspace#get}. */
  public Optional<V> owner(K value) {
    return claims.get(nonNull(value));
  }

  /** Like {@link #owner(Object)}, but reads in a transaction. */
  public Optional<V> owner(TransactionContext tx, K value) {
    return tx.get(claims, nonNull(value));
  }

  private byte[] encoded(K value) {
    return claims.async().key(nonNull(value));
  }

  private K nonNull(K value) {
    return Objects.requireNonNull(value, "the unique value is null");
  }

  private boolean isSame(V first, V second) {
    return Arrays.equals(claims.async().value(first), claims.async().value(second));
  }
}
