package io.capstan.server.replication.quorum;

import io.capstan.error.Failure;
import java.util.concurrent.CompletionStage;

/**
 * A top-down Merkle tree comparison that finds the parts of a slice in which two replicas differ
 * (DeCandia et al., <em>Dynamo</em>, 2007, section 4.7).
 *
 * <p>Thread safety: confined to one thread, which it blocks.
 *
 * @param isProof whether to use long digests, so that equal digests can be relied on
 */
record DifferingParts(Replica here, Replica there, Patience patience, boolean isProof) {
  private static final int STEP_BITS = 4;

  /**
   * Returns the parts that differ. They are checked twice, to filter out differences caused by
   * in-flight writes.
   *
   * @param salt the digest salt, which should differ between attempts
   * @return the differing parts, or {@link SliceParts#ALL} if either replica does not support
   *     Merkle trees
   */
  SliceParts find(int keyspaceIncarnation, int slice, long salt)
      throws ReplicaLostException, InterruptedException {
    SliceParts parts = SliceParts.ALL;
    int leafBits = STEP_BITS;
    try {
      while (parts.bits() < leafBits && !parts.isEmpty()) {
        int below = Math.min(STEP_BITS, leafBits - parts.bits());
        TreeQuestion question =
            new TreeQuestion(keyspaceIncarnation, slice, parts, below, salt, isProof);
        Answers answers = ask(question);
        parts = answers.differing(question);
        leafBits = Math.min(answers.mine().leafBits(), answers.theirs().leafBits());
      }
      if (!parts.isEmpty()) {
        TreeQuestion again = new TreeQuestion(keyspaceIncarnation, slice, parts, 0, salt, isProof);
        parts = ask(again).differing(again);
      }
    } catch (ReplicaLostException e) {
      if (e.refusal().filter(why -> why.failure() == Failure.OPERATION_UNSUPPORTED).isPresent()) {
        return SliceParts.ALL; // a release without Merkle trees
      }
      throw e;
    }
    return parts;
  }

  private Answers ask(TreeQuestion question) throws ReplicaLostException, InterruptedException {
    CompletionStage<TreeAnswer> ours = here.tree(question);
    TreeAnswer theirs = patience.answer(there.tree(question));
    return new Answers(patience.answer(ours), theirs);
  }

  private record Answers(TreeAnswer mine, TreeAnswer theirs) {
    SliceParts differing(TreeQuestion question) {
      return question.parts().differing(question.below(), mine.sums(), theirs.sums());
    }
  }
}
