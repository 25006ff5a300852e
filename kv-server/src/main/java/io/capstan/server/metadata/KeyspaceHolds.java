package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.protocol.Conversions;
import io.capstan.v1.Keyspace;
import java.util.Optional;

/** The changes that have to wait for a keyspace's conversion, load or replacement. Pure. */
public final class KeyspaceHolds {
  private KeyspaceHolds() {}

  /** Returns why splits and merges must wait, or empty if they may run. */
  public static Optional<String> migrationHold(ClusterMetadata state) {
    return LoadTransition.migrationHold(state)
        .or(() ->
            state.getKeyspacesList().stream()
                .filter(Conversions::isRunning)
                .findFirst()
                .map(Conversions::describe));
  }

  /** Returns true if tombstone GC must skip the keyspace, whose rows are being copied. */
  public static boolean holdsTombstones(Keyspace keyspace) {
    return keyspace.hasLoad()
        || Conversions.isRunning(keyspace)
        || Conversions.isHidden(keyspace.getName());
  }

  /** Throws OPERATION_UNSUPPORTED while the keyspace is being converted or copied. */
  static void requireNoConversion(Keyspace keyspace) {
    if (Conversions.isRunning(keyspace)) {
      throw CapstanException.of(Failure.OPERATION_UNSUPPORTED, Conversions.describe(keyspace));
    }
  }

  /** Throws while a conversion, a copy or a restore uses the keyspace. */
  static void requireIdle(Keyspace keyspace) {
    requireNoConversion(keyspace);
    if (keyspace.hasLoad()) {
      throw CapstanException.of(Failure.INVALID_ARGUMENT, LoadTransition.describe(keyspace));
    }
    if (keyspace.getReplacingEpoch() != 0) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "a restore has just replaced keyspace '%s'; try again once it is open (kv status)"
              .formatted(keyspace.getName()));
    }
  }

  /** Throws KEYSPACE_EXISTS if a keyspace has the name, or a running copy will get it. */
  static void requireFreeName(ClusterMetadata state, String name) {
    if (MetadataTransition.indexOf(state, name) >= 0) {
      throw CapstanException.of(
          Failure.KEYSPACE_EXISTS, "keyspace '" + name + "' already exists; choose another name");
    }
    Optional<String> reserved = reservation(state, name);
    if (reserved.isPresent()) {
      throw CapstanException.of(Failure.KEYSPACE_EXISTS, reserved.get());
    }
  }

  /** Returns why no other keyspace can take a name that a running copy will get, or else empty. */
  static Optional<String> reservation(ClusterMetadata state, String name) {
    return state.getKeyspacesList().stream()
        .filter(each -> Conversions.isRunning(each) && !name.isEmpty())
        .filter(each -> each.getConversion().getCopyTo().equals(name))
        .findAny()
        .map(source -> "the name '%s' is taken: %s".formatted(name, Conversions.describe(source)));
  }
}
