package io.capstan.server.metadata;

import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.Quorum;
import java.util.Optional;
import java.util.function.Function;

/** Pure validation of the options of a keyspace with linearizable registers (quorums.md Q8). */
final class RegisterOptions {
  private RegisterOptions() {}

  /**
   * Returns why a keyspace's options are invalid, or empty if they are valid.
   *
   * @param registers whether the keyspace has linearizable registers
   * @param others validates the options of a keyspace without registers
   */
  static Optional<String> validationError(
      boolean registers,
      Mode mode,
      KeyspaceOptions options,
      Function<KeyspaceOptions, Optional<String>> others) {
    if (!registers) {
      return others.apply(options);
    }
    if (mode != Mode.MODE_EVENTUAL) {
      return Optional.of(
          "linearizable registers are for EVENTUAL keyspaces; the rows of a STRONG one are always linearizable");
    }
    if (options.getWriteQuorum() == Quorum.QUORUM_ONE) {
      return Optional.of(
          "writes to linearizable registers need at least a majority; choose write quorum majority or all");
    }
    if (options.getSyncIntervalMillis() != 0) {
      return Optional.of(
          "linearizable registers are on disk before a write is acknowledged; leave the sync interval at 0");
    }
    // Among EVENTUAL keyspaces, only those with registers support STRONG reads.
    boolean strong = options.getDefaultLevel() == Level.LEVEL_STRONG;
    return others.apply(strong ? options.toBuilder().clearDefaultLevel().build() : options);
  }
}
