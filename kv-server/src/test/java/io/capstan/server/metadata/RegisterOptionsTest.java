package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.protocol.Feature;
import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.Quorum;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** The metadata of keyspaces with linearizable registers. */
class RegisterOptionsTest {
  private static final KeyspaceOptions NONE = KeyspaceOptions.getDefaultInstance();

  private static MetadataCommand create(Mode mode, KeyspaceOptions options) {
    return MetadataCommand.newBuilder()
        .setCreateKeyspace(
            CreateKeyspaceRequest.newBuilder()
                .setName("r")
                .setMode(mode)
                .setOptions(options)
                .setLinearizableRegister(true))
        .build();
  }

  private static MetadataResult apply(ClusterMetadata state, MetadataCommand command) {
    return MetadataTransition.apply(state, command);
  }

  private static void assertRefused(ClusterMetadata state, MetadataCommand command) {
    MetadataResult refused = apply(state, command);
    assertEquals(Failure.INVALID_ARGUMENT.proto(), refused.getError().getCode());
    assertEquals(state, refused.getMetadata());
  }

  @Test
  void anEventualKeyspaceNeedsRegistersToDefaultToStrongReads() {
    KeyspaceOptions strong = NONE.toBuilder().setDefaultLevel(Level.LEVEL_STRONG).build();
    MetadataCommand registers = create(Mode.MODE_EVENTUAL, strong);
    MetadataResult made = apply(Clusters.formed(), registers);
    assertTrue(made.getKeyspace().getLinearizableRegister());
    assertEquals(strong, made.getKeyspace().getOptions());
    var plain = registers.toBuilder();
    plain.getCreateKeyspaceBuilder().clearLinearizableRegister();
    assertRefused(Clusters.formed(), plain.build());
  }

  @Test
  void unsafeOptionsAreRefusedOnCreateAndAlter() {
    assertRefused(Clusters.formed(), create(Mode.MODE_STRONG, NONE));
    KeyspaceOptions one = NONE.toBuilder().setWriteQuorum(Quorum.QUORUM_ONE).build();
    assertRefused(Clusters.formed(), create(Mode.MODE_EVENTUAL, one));
    KeyspaceOptions later = NONE.toBuilder().setSyncIntervalMillis(5).build();
    assertRefused(Clusters.formed(), create(Mode.MODE_EVENTUAL, later));

    ClusterMetadata state =
        apply(Clusters.formed(), create(Mode.MODE_EVENTUAL, NONE)).getMetadata();
    var alter = AlterKeyspaceRequest.newBuilder().setName("r");
    assertRefused(state, alter(alter.clone().setWriteQuorum(Quorum.QUORUM_ONE)));
    assertRefused(state, alter(alter.clone().setSyncIntervalMillis(5)));
    MetadataResult altered = apply(state, alter(alter.setDefaultLevel(Level.LEVEL_STRONG)));
    assertFalse(altered.hasError());
    assertTrue(altered.getKeyspace().getLinearizableRegister());
  }

  private static MetadataCommand alter(AlterKeyspaceRequest.Builder request) {
    return MetadataCommand.newBuilder().setAlterKeyspace(request).build();
  }

  @Test
  void registersNeedTheirFormatAndAreIgnoredInOlderEntries() {
    MetadataApplier applier = new MetadataApplier(new MemoryRowStore(), state -> {});
    applier.restore();
    applier.apply(
        new LogPosition(1, 1), ByteBuffer.wrap(MetadataApplier.entry(Clusters.bootstrap())));
    byte[] entry = MetadataApplier.entry(create(Mode.MODE_EVENTUAL, NONE));
    assertEquals(Feature.REGISTERS.format(), entry[0]);
    byte[] ofOthers = entry.clone();
    ofOthers[0] = MetadataApplier.FORMAT;
    MetadataResult made = applier.apply(new LogPosition(1, 2), ByteBuffer.wrap(ofOthers));
    assertFalse(made.hasError());
    assertFalse(made.getKeyspace().getLinearizableRegister());
  }
}
