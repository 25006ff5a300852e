package io.capstan.server.eventual.antientropy;

import io.capstan.error.Failure;
import io.capstan.server.eventual.merkle.MerkleRequest;
import io.capstan.server.eventual.merkle.MerkleResponse;
import io.capstan.server.eventual.merkle.Subranges;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * A top-down Merkle tree comparison that finds the subranges of a slice in which any replica
 * differs from the first (DeCandia et al., <em>Dynamo</em>, 2007, section 4.7). Confined to one
 * thread, which it blocks.
 *
 * @param isProof whether to use long digests, so that equal digests can be relied on
 */
public record DifferingSubranges(
    Replica here, List<Replica> others, PeerTimeout timeout, boolean isProof) {
  private static final int STEP_BITS = 4;

  /**
   * Returns the subranges that differ. They are checked twice, to filter out differences caused by
   * in-flight writes.
   *
   * @param salt the digest salt, which should differ between attempts
   * @return the differing subranges, or {@link Subranges#ALL} if a replica does not support Merkle
   *     trees
   */
  public Subranges find(int keyspaceIncarnation, int slice, long salt)
      throws ReplicaLostException, InterruptedException {
    Subranges subranges = Subranges.ALL;
    int leafBits = STEP_BITS;
    try {
      while (subranges.bits() < leafBits && !subranges.isEmpty()) {
        int below = Math.min(STEP_BITS, leafBits - subranges.bits());
        MerkleRequest request =
            new MerkleRequest(keyspaceIncarnation, slice, subranges, below, salt, isProof);
        Answers answers = fetchDigests(request);
        subranges = answers.differing(request);
        leafBits =
            answers.theirs().stream()
                .mapToInt(MerkleResponse::leafBits)
                .reduce(answers.mine().leafBits(), Math::min);
      }
      if (!subranges.isEmpty()) {
        MerkleRequest recheck =
            new MerkleRequest(keyspaceIncarnation, slice, subranges, 0, salt, isProof);
        subranges = fetchDigests(recheck).differing(recheck);
      }
    } catch (ReplicaLostException e) {
      if (e.refusal().filter(why -> why.failure() == Failure.OPERATION_UNSUPPORTED).isPresent()) {
        return Subranges.ALL; // a release without Merkle trees
      }
      throw e;
    }
    return subranges;
  }

  private Answers fetchDigests(MerkleRequest request)
      throws ReplicaLostException, InterruptedException {
    CompletionStage<MerkleResponse> ours = here.tree(request);
    List<MerkleResponse> theirs = new ArrayList<>();
    for (var response : others.stream().map(other -> other.tree(request)).toList()) {
      theirs.add(timeout.answer(response));
    }
    return new Answers(timeout.answer(ours), theirs);
  }

  private record Answers(MerkleResponse mine, List<MerkleResponse> theirs) {
    Subranges differing(MerkleRequest request) {
      BitSet differing = new BitSet();
      for (MerkleResponse other : theirs) {
        differing.or(
            request.subranges().differing(request.below(), mine.sums(), other.sums()).numbers());
      }
      return new Subranges(request.subranges().bits() + request.below(), differing);
    }
  }
}
