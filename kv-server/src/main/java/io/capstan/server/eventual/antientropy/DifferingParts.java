package io.capstan.server.eventual.antientropy;

import io.capstan.error.Failure;
import io.capstan.server.eventual.merkle.MerkleRequest;
import io.capstan.server.eventual.merkle.MerkleResponse;
import io.capstan.server.eventual.merkle.SliceParts;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import java.util.concurrent.CompletionStage;

/**
 * A top-down Merkle tree comparison that finds the parts of a slice in which two replicas differ
 * (DeCandia et al., <em>Dynamo</em>, 2007, section 4.7). Confined to one thread, which it blocks.
 *
 * @param isProof whether to use long digests, so that equal digests can be relied on
 */
public record DifferingParts(Replica here, Replica there, PeerTimeout timeout, boolean isProof) {
  private static final int STEP_BITS = 4;

  /**
   * Returns the parts that differ. They are checked twice, to filter out differences caused by
   * in-flight writes.
   *
   * @param salt the digest salt, which should differ between attempts
   * @return the differing parts, or {@link SliceParts#ALL} if either replica does not support
   *     Merkle trees
   */
  public SliceParts find(int keyspaceIncarnation, int slice, long salt)
      throws ReplicaLostException, InterruptedException {
    SliceParts parts = SliceParts.ALL;
    int leafBits = STEP_BITS;
    try {
      while (parts.bits() < leafBits && !parts.isEmpty()) {
        int below = Math.min(STEP_BITS, leafBits - parts.bits());
        MerkleRequest request =
            new MerkleRequest(keyspaceIncarnation, slice, parts, below, salt, isProof);
        Answers answers = fetchDigests(request);
        parts = answers.differing(request);
        leafBits = Math.min(answers.mine().leafBits(), answers.theirs().leafBits());
      }
      if (!parts.isEmpty()) {
        MerkleRequest recheck =
            new MerkleRequest(keyspaceIncarnation, slice, parts, 0, salt, isProof);
        parts = fetchDigests(recheck).differing(recheck);
      }
    } catch (ReplicaLostException e) {
      if (e.refusal().filter(why -> why.failure() == Failure.OPERATION_UNSUPPORTED).isPresent()) {
        return SliceParts.ALL; // a release without Merkle trees
      }
      throw e;
    }
    return parts;
  }

  private Answers fetchDigests(MerkleRequest request)
      throws ReplicaLostException, InterruptedException {
    CompletionStage<MerkleResponse> ours = here.tree(request);
    MerkleResponse theirs = timeout.answer(there.tree(request));
    return new Answers(timeout.answer(ours), theirs);
  }

  private record Answers(MerkleResponse mine, MerkleResponse theirs) {
    SliceParts differing(MerkleRequest request) {
      return request.parts().differing(request.below(), mine.sums(), theirs.sums());
    }
  }
}
