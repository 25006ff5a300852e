package io.capstan.server.eventual.merkle;

/**
 * The digest of a key's leaf in a Merkle tree of the given depth. Replicas with equal leaves have
 * the same row for the key, or both have none.
 */
public record Leaf(int bits, long high, long low) {

  Leaf plus(Leaf other) {
    return new Leaf(bits, high + other.high, low + other.low);
  }
}
