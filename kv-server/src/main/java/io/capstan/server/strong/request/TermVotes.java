package io.capstan.server.strong.request;

import io.capstan.peer.v1.TermCheckResponse;
import io.capstan.peer.v1.TermCheckResponse.GroupTerm;
import java.util.HashSet;
import java.util.Set;

/**
 * The side-effect-free vote counting for one leadership confirmation (reads.md R1).
 *
 * <p>The leader of term t may serve a read if, after the read arrived, a majority of the voters was
 * still in exactly term t. A later leader needs votes from a majority, which intersects this one,
 * and a voter enters the later term before it votes. Hence no later leader was elected before the
 * read arrived. The term must equal t, rather than be at most t, because a replica that is starting
 * or has lost its disk reports no term.
 *
 * <p>See section 6.4 of Ongaro's Raft dissertation, where heartbeats serve the same purpose.
 *
 * @param group the group's lineage
 * @param term the leader's term
 * @param nonce the nonce of this round
 * @param current the peer ids of the voters
 * @param previous the peer ids of the old voters during a membership change; otherwise empty
 */
record TermVotes(long group, long term, long nonce, Set<String> current, Set<String> previous) {
  TermVotes {
    current = Set.copyOf(current);
    previous = Set.copyOf(previous);
  }

  Set<String> voters() {
    if (previous.isEmpty()) {
      return current;
    }
    Set<String> voters = new HashSet<>(current);
    voters.addAll(previous);
    return voters;
  }

  /** Returns true if the response is from the expected voter and confirms this round's term. */
  boolean counts(String expectedPeerId, TermCheckResponse answer) {
    if (term <= 0 || answer.getNonce() != nonce) {
      return false;
    }
    int reports = 0;
    boolean agrees = false;
    for (GroupTerm reported : answer.getTermsList()) {
      if (reported.getGroup() == group) {
        reports++;
        agrees = reported.getTerm() == term && reported.getPeerId().equals(expectedPeerId);
      }
    }
    return reports == 1 && agrees;
  }

  /** Returns true if the peers include a majority of the current and of any previous voters. */
  boolean confirmedBy(Set<String> counted) {
    return majority(current, counted) && (previous.isEmpty() || majority(previous, counted));
  }

  private static boolean majority(Set<String> voters, Set<String> counted) {
    int agreeing = 0;
    for (String voter : voters) {
      agreeing += counted.contains(voter) ? 1 : 0;
    }
    return agreeing > voters.size() / 2;
  }
}
