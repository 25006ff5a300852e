package io.capstan.session;

/**
 * The identifier of an EVENTUAL key in a session token.
 *
 * @param incarnation the keyspace incarnation
 * @param keyHash the key's ring token; keys with the same hash share a floor, which is safe
 */
public record KeyId(int incarnation, long keyHash) implements Comparable<KeyId> {
  @Override
  public int compareTo(KeyId other) {
    int order = Integer.compareUnsigned(incarnation, other.incarnation);
    return order != 0 ? order : Long.compareUnsigned(keyHash, other.keyHash);
  }
}
