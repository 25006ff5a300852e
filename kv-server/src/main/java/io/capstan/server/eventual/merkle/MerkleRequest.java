package io.capstan.server.eventual.merkle;

/**
 * A request for the Merkle tree digests below some parts of a slice.
 *
 * @param parts the parts to descend from
 * @param below the number of levels to descend
 * @param salt the digest salt; two different subtrees have the same short digest for one salt in
 *     65,536
 * @param isProof whether to return 64-bit digests, whose equality can be relied on
 */
public record MerkleRequest(
    int keyspaceIncarnation, int slice, SliceParts parts, int below, long salt, boolean isProof) {}
