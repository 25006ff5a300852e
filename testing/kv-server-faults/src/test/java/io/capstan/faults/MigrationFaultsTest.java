package io.capstan.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.SessionRecord;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.config.Fault;
import io.capstan.server.node.Seams;
import io.capstan.server.strong.migration.ShardWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
final class MigrationFaultsTest {
  private final List<MigrationStep> logged = new CopyOnWriteArrayList<>();
  private final ShardWriter log =
      (shard, command) -> {
        logged.add(command.getMigration());
        return CompletableFuture.completedFuture(WriteOutcome.getDefaultInstance());
      };

  private static CompletableFuture<WriteOutcome> send(
      ShardWriter writer, MigrationStep.Builder step) {
    return writer.write(0, Command.newBuilder().setMigration(step).build()).toCompletableFuture();
  }

  @Test
  void aHeldStepIsLoggedButCompletesOnlyWhenTheFileChanges(@TempDir Path directory)
      throws IOException {
    Path file = Files.writeString(directory.resolve("step"), "hold freeze");
    Seams seams =
        new MigrationFault()
            .inject(new Fault("migration", file.toString()), Seams.system())
            .orElseThrow();
    ShardWriter writer = seams.substitutes().migrationSteps(log);

    assertTrue(send(writer, MigrationStep.newBuilder().setThaw(true)).isDone());
    var freeze = send(writer, MigrationStep.newBuilder().setFreeze(true));

    assertEquals(2, logged.size());
    assertFalse(freeze.isDone());
    assertEquals(List.of("hold freeze"), Files.readAllLines(directory.resolve("step.hits")));
    Files.writeString(file, "");
    assertEquals(WriteOutcome.getDefaultInstance(), freeze.join());
  }

  @Test
  void aSessionArrivesWithoutItsOutcomes() {
    SessionRecord.Builder session = SessionRecord.newBuilder().setFirstIncomplete(3);
    ByteString expected = session.build().toByteString();
    session.addRememberedBuilder().setSequence(3);
    MigrationStep.Builder chunk = MigrationStep.newBuilder();
    chunk
        .getChunkBuilder()
        .addItemsBuilder()
        .getSessionBuilder()
        .setRecord(session.build().toByteString());

    send(new MigrateWithoutOutcomes().migrationSteps(log), chunk).join();

    assertEquals(expected, logged.get(0).getChunk().getItems(0).getSession().getRecord());
  }

  @Test
  void theSourceFreezesOnlyJustBeforeTheRelease() {
    ShardWriter writer = new SourceKeepsServing().migrationSteps(log);

    send(writer, MigrationStep.newBuilder().setFreeze(true)).join();
    send(writer, MigrationStep.newBuilder().setActivate(MigrationStep.Activate.newBuilder()))
        .join();
    send(writer, MigrationStep.newBuilder().setRelease(true)).join();

    assertEquals(
        List.of("THAW", "ACTIVATE", "FREEZE", "RELEASE"),
        logged.stream().map(step -> step.getKindCase().name()).toList());
  }
}
