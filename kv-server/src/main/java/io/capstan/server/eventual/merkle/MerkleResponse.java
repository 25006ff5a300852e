package io.capstan.server.eventual.merkle;

import java.util.List;

/**
 * The Merkle tree digests returned for a {@link MerkleRequest}.
 *
 * @param leafBits the depth of the responding replica's tree
 * @param sums the digests in subrange order: 16 bits each, or 64 bits for a proof
 */
public record MerkleResponse(int leafBits, List<Long> sums) {
  public MerkleResponse {
    sums = List.copyOf(sums);
  }
}
