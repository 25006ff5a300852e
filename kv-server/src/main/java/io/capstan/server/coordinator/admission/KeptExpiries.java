package io.capstan.server.coordinator.admission;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.protocol.OperationTraits;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;

/** The admission of writes with {@code keep_expiry}, which nodes of earlier releases ignore. */
public final class KeptExpiries {
  private KeptExpiries() {}

  /** Returns true if the operation must be refused without reaching another node. */
  public static boolean awaitsUpgrade(ClusterState state, Operation operation) {
    return !state.supports(Feature.KEEP_EXPIRY) && OperationTraits.keepsExpiry(operation);
  }

  /** Throws if the operation asks to keep an expiry, and the cluster or keyspace cannot. */
  public static void check(ClusterState state, Keyspace keyspace, Operation operation) {
    if (keyspace.getMode() == Mode.MODE_EVENTUAL && OperationTraits.keepsExpiry(operation)) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          "keyspace '%s' is EVENTUAL: keeping the expiry needs a STRONG keyspace; put the value with a time to live instead"
              .formatted(keyspace.getName()));
    }
    if (awaitsUpgrade(state, operation)) {
      throw Feature.KEEP_EXPIRY.refusal();
    }
  }
}
