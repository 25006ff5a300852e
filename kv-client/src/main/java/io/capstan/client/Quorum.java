package io.capstan.client;

/** The number of replicas that an operation in an EVENTUAL keyspace waits for. */
public enum Quorum {
  /** The quorum configured for the keyspace. */
  KEYSPACE_DEFAULT(io.capstan.v1.Quorum.QUORUM_UNSPECIFIED),
  ONE(io.capstan.v1.Quorum.QUORUM_ONE),
  MAJORITY(io.capstan.v1.Quorum.QUORUM_MAJORITY),
  ALL(io.capstan.v1.Quorum.QUORUM_ALL),
  /**
   * A majority of the replicas in the client's {@linkplain CapstanClient.Builder#region region}.
   */
  LOCAL_MAJORITY(io.capstan.v1.Quorum.QUORUM_LOCAL_MAJORITY),
  /** A majority of the replicas in every region. */
  EACH_MAJORITY(io.capstan.v1.Quorum.QUORUM_EACH_MAJORITY);

  private final io.capstan.v1.Quorum proto;

  Quorum(io.capstan.v1.Quorum proto) {
    this.proto = proto;
  }

  /** Returns the protocol representation. */
  public io.capstan.v1.Quorum proto() {
    return proto;
  }
}
