package io.capstan.client.shell.data;

import io.capstan.client.Quorum;

/** Quorums, spelled as on the command line. */
public enum QuorumName {
  one(Quorum.ONE),
  majority(Quorum.MAJORITY),
  all(Quorum.ALL);

  private final Quorum quorum;

  QuorumName(Quorum quorum) {
    this.quorum = quorum;
  }

  public Quorum toQuorum() {
    return quorum;
  }
}
