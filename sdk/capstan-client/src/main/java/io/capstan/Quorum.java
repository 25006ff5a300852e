package io.capstan;

/** The number of replicas that a request in an EVENTUAL keyspace waits for. */
public enum Quorum {
  ONE(io.capstan.client.Quorum.ONE),
  MAJORITY(io.capstan.client.Quorum.MAJORITY),
  ALL(io.capstan.client.Quorum.ALL);

  private final io.capstan.client.Quorum quorum;

  Quorum(io.capstan.client.Quorum quorum) {
    this.quorum = quorum;
  }

  io.capstan.client.Quorum raw() {
    return quorum;
  }
}
