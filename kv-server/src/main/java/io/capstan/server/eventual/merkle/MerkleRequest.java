package io.capstan.server.eventual.merkle;

/**
 * A request for the Merkle tree digests below some subranges of a slice.
 *
 * @param subranges the subranges to descend from
 * @param below the number of levels to descend
 * @param salt the digest salt; two different subtrees have the same short digest for one salt in
 *     65,536
 * @param isProof whether to return 64-bit digests, whose equality can be relied on
 */
public record MerkleRequest(
    int keyspaceIncarnation,
    int slice,
    Subranges subranges,
    int below,
    long salt,
    boolean isProof) {}
