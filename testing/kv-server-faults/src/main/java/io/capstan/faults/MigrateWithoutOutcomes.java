package io.capstan.faults;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.SessionRecord;
import io.capstan.server.strong.migration.ShardWriter;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * The fault {@code migrate-without-outcomes}, which makes a split or merge copy the source's
 * sessions without the outcomes of their writes.
 *
 * <p>Violates the guarantee that a write is applied once per request id (sharding.md R12). The
 * target applies a write again if the source's response to it was lost.
 */
public final class MigrateWithoutOutcomes implements BrokenMode {
  @Override
  public String name() {
    return "migrate-without-outcomes";
  }

  @Override
  public ShardWriter migrationSteps(ShardWriter own) {
    return (shard, command) ->
        own.write(shard, command.getMigration().hasChunk() ? withoutOutcomes(command) : command);
  }

  private static Command withoutOutcomes(Command chunk) {
    Command.Builder changed = chunk.toBuilder();
    changed.getMigrationBuilder().getChunkBuilder().getItemsBuilderList().stream()
        .filter(MigrationStep.Item.Builder::hasSession)
        .forEach(item -> clearOutcomes(item.getSessionBuilder()));
    return changed.build();
  }

  private static void clearOutcomes(MigrationStep.Session.Builder session) {
    try {
      session.setRecord(
          SessionRecord.parseFrom(session.getRecord()).toBuilder()
              .clearRemembered()
              .build()
              .toByteString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
