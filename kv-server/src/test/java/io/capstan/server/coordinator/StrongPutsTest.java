package io.capstan.server.coordinator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.Failure;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.protocol.Feature;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.PackedPutsResponse.Logged;
import io.capstan.server.core.Commands;
import io.capstan.server.core.PutPacks;
import io.capstan.server.core.SessionTable;
import io.capstan.server.core.transaction.Steps;
import io.capstan.v1.Keyspace;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.PackedPuts;
import io.capstan.v1.RequestContext;
import io.capstan.v1.Retention;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The conversion of packed STRONG puts to a log command, and of its outcome to their results. */
class StrongPutsTest {
  private static final WriteOutcome WRITTEN =
      WriteOutcome.newBuilder().setApplied(true).setVersion(Commands.version(40, 7)).build();

  private final OneNode node = new OneNode();
  private final Keyspace.Builder keyspace = node.state().keyspace("strong", 0).toBuilder();
  private final OperationHeader.Builder header = OneNode.header();

  StrongPutsTest() {
    node.metadata = node.metadata.toBuilder().setFormat(Feature.LATEST_FORMAT).build();
    header.getRequestIdBuilder().setSession(5).setSequence(1).setFirstIncomplete(1).setShard(9);
  }

  @Test
  void aPackIsOneCommandWithAVersionForEachPut() {
    node.shard.answering(WRITTEN);

    Logged response = putAll(puts(2));

    assertEquals(2, response.written());
    assertEquals(List.of(Commands.version(40, 7), Commands.version(40, 8)), response.versions());
    assertEquals(node.execute(header, Operations.put("k", "v")).header(), response.header());
    assertEquals(node.shard.written.get(1), PutPacks.singles(node.shard.written.get(0)).get(0));
  }

  @Test
  void aLockedPutIsDeferredAndARefusedOneFailsAlone() {
    WriteOutcome fenced = WriteOutcome.newBuilder().setError(Failure.FENCED.proto()).build();
    node.shard.answering(
        WriteOutcome.newBuilder().addAllParts(List.of(Steps.CONFLICT, WRITTEN, fenced)).build());

    Logged response = putAll(puts(3));

    assertEquals(1, response.written());
    assertTrue(response.isDeferred(0));
    assertEquals(WRITTEN.getVersion(), response.versions().get(1));
    assertEquals(Set.of(2), response.errors().keySet());
  }

  @Test
  void noPackIsLoggedUntilTheUpgradeIsFinished() {
    node.metadata = node.metadata.toBuilder().setFormat(9).build();

    assertDeferred(puts(2));
  }

  @Test
  void noPackIsLoggedInAKeyspaceWithHistory() {
    keyspace.setHistory(Retention.getDefaultInstance());

    assertDeferred(puts(2));
  }

  @Test
  void aPackThatReplicasCouldNotApplyIsNeverLogged() {
    assertDeferred(puts(2).clearSequences());
    assertDeferred(puts(2).clearValues());
    assertDeferred(puts(SessionTable.ENTRY_COMMANDS_MAX + 1));
  }

  private void assertDeferred(PackedPuts.Builder puts) {
    assertTrue(putAll(puts).isDeferred(1));
    assertEquals(List.of(), node.shard.written);
  }

  private Logged putAll(PackedPuts.Builder puts) {
    var first =
        new OperationRequest(
            RequestContext.getDefaultInstance(),
            header.build(),
            Operations.put("k", "v"),
            "",
            Long.MAX_VALUE);
    return node.strong
        .putAll(node.state(), keyspace.build(), first, puts.build())
        .toCompletableFuture()
        .join();
  }

  private static PackedPuts.Builder puts(int count) {
    PackedPuts.Builder puts = PackedPuts.newBuilder();
    for (int i = 1; i <= count; i++) {
      puts.addKeys(Commands.text("k")).addValues(Commands.text("v")).addSequences(i);
    }
    return puts;
  }
}
