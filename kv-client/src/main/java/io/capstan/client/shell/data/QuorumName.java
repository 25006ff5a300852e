package io.capstan.client.shell.data;

import io.capstan.client.Quorum;

/** Quorums, spelled as on the command line. The parser accepts a hyphen or an underscore. */
public enum QuorumName {
  one(Quorum.ONE),
  majority(Quorum.MAJORITY),
  all(Quorum.ALL),
  local_majority(Quorum.LOCAL_MAJORITY),
  each_majority(Quorum.EACH_MAJORITY);

  private final Quorum quorum;

  QuorumName(Quorum quorum) {
    this.quorum = quorum;
  }

  public Quorum toQuorum() {
    return quorum;
  }

  @Override
  public String toString() {
    return name().replace('_', '-');
  }
}
