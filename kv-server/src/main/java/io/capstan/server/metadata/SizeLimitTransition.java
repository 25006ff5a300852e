package io.capstan.server.metadata;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.SizeVerdicts;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptionsOrBuilder;

/** The metadata transitions of the flag that marks a keyspace as over its size limit. Pure. */
final class SizeLimitTransition {
  private SizeLimitTransition() {}

  /**
   * Applies the verdicts whose keyspace still exists and has the limit that was compared, so that a
   * delayed verdict cannot undo an alteration. Idempotent.
   */
  static MetadataResult apply(ClusterMetadata state, SizeVerdicts verdicts) {
    ClusterMetadata.Builder after = state.toBuilder();
    for (Keyspace.Builder keyspace : after.getKeyspacesBuilderList()) {
      verdicts.getVerdictsList().stream()
          .filter(verdict -> verdict.getKeyspaceIncarnation() == keyspace.getIncarnation())
          .filter(verdict -> verdict.getMaxBytes() == keyspace.getOptions().getMaxBytes())
          .forEach(verdict -> keyspace.setOverLimit(verdict.getOverLimit()));
    }
    return MetadataTransition.done(
        after.build().equals(state) ? state : MetadataTransition.nextEpoch(after.build()).build());
  }

  /** Returns the flag after an alteration. Raising or removing the limit clears it at once. */
  static boolean staysOver(Keyspace before, KeyspaceOptionsOrBuilder altered) {
    return before.getOverLimit()
        && altered.getMaxBytes() != 0
        && altered.getMaxBytes() <= before.getOptions().getMaxBytes();
  }
}
