package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.protocol.Feature;
import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Mode;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** The creation of keyspaces with siblings, and their compatibility with earlier releases. */
class SiblingsKeyspaceTest {
  private static MetadataCommand create(Mode mode, boolean registers) {
    return MetadataCommand.newBuilder()
        .setCreateKeyspace(
            CreateKeyspaceRequest.newBuilder()
                .setName("s")
                .setMode(mode)
                .setLinearizableRegister(registers)
                .setSiblings(true))
        .build();
  }

  private static MetadataResult made(Mode mode, boolean registers) {
    return MetadataTransition.apply(Clusters.formed(), create(mode, registers));
  }

  @Test
  void onlyPlainEventualKeyspacesSupportSiblings() {
    assertTrue(made(Mode.MODE_EVENTUAL, false).getKeyspace().getSiblings());
    assertEquals(
        Failure.INVALID_ARGUMENT.proto(), made(Mode.MODE_STRONG, false).getError().getCode());
    assertEquals(
        Failure.INVALID_ARGUMENT.proto(), made(Mode.MODE_EVENTUAL, true).getError().getCode());
  }

  @Test
  void siblingsNeedTheirFormatAndAreIgnoredInOlderEntries() {
    MetadataApplier applier = new MetadataApplier(new MemoryRowStore(), state -> {});
    applier.restore();
    applier.apply(
        new LogPosition(1, 1), ByteBuffer.wrap(MetadataApplier.entry(Clusters.bootstrap())));
    byte[] entry = MetadataApplier.entry(create(Mode.MODE_EVENTUAL, false));
    assertEquals(Feature.SIBLINGS.format(), entry[0]);
    entry[0] = Feature.REGISTERS.format();
    MetadataResult made = applier.apply(new LogPosition(1, 2), ByteBuffer.wrap(entry));
    assertFalse(made.hasError());
    assertFalse(made.getKeyspace().getSiblings());
  }
}
