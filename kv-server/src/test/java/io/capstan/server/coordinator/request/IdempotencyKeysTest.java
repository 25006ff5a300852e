package io.capstan.server.coordinator.request;

import static io.capstan.server.coordinator.Operations.batch;
import static io.capstan.server.coordinator.Operations.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.capstan.error.Failure;
import io.capstan.log.v1.Idempotency;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.ring.Token;
import io.capstan.server.coordinator.OneNode;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.RequestContext;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The identity of keyed writes in STRONG keyspaces (idempotency.md R19). */
class IdempotencyKeysTest {
  private static final Operation PUT = put("k", "v");

  @Test
  void theDigestsNeverChange() {
    Idempotency identity = identity("app", "key", PUT);
    assertEquals(
        "c85f3fb9f4d529df38c4e825c26d9832",
        HexFormat.of().formatHex(identity.getId().toByteArray()));
    assertEquals(
        "6e07d72bfea5eba9f5079223deaf5dc0",
        HexFormat.of().formatHex(identity.getFingerprint().toByteArray()));
  }

  @Test
  void usersDoNotShareKeys() {
    assertNotEquals(identity("a", "key", PUT).getId(), identity("b", "key", PUT).getId());
    assertNotEquals(identity("a", "bc", PUT).getId(), identity("ab", "c", PUT).getId());
  }

  @Test
  void theSliceFollowsTheHashTag() {
    assertEquals(
        Token.sliceOf(new byte[] {'t'}), identity("", "key", batch(put("{t}row", "v"))).getSlice());
  }

  @Test
  void anUnfinishedUpgradeRefusesKeysBeforeAnyRouting() {
    OneNode node = new OneNode();
    node.replicas.clear();
    for (String keyspace : List.of("strong", "eventual")) {
      var header = OneNode.header().setKeyspace(keyspace).setIdempotencyKey("key");
      assertEquals(
          Failure.VERSION_UNSUPPORTED.proto(),
          node.execute(header, PUT).outcome().getError().getCode());
    }
  }

  @Test
  void onlyKeyedWritesCarryAnIdentityIntoTheLogOfAKeyspaceWithHistory() {
    OneNode node = new OneNode();
    var create = CreateKeyspaceRequest.newBuilder().setName("history").setMode(Mode.MODE_STRONG);
    create.getHistoryBuilder().setMillis(60_000);
    node.change(MetadataCommand.newBuilder().setCreateKeyspace(create).build());
    node.change(MetadataCommand.newBuilder().setRaiseFormat(9).build());
    var header = OneNode.header().setKeyspace("history");
    node.execute(header, PUT);
    node.execute(header.setIdempotencyKey("key"), PUT);

    assertFalse(node.shard.written.get(0).hasIdempotency());
    assertEquals(identity("", "key", PUT), node.shard.written.get(1).getIdempotency());
  }

  @Test
  void format3ReachesTheLogOnlyAfterTheUpgradeAndKeepsTheIdentity() {
    OneNode node = new OneNode();
    var create = CreateKeyspaceRequest.newBuilder().setName("other").setMode(Mode.MODE_STRONG);
    node.change(MetadataCommand.newBuilder().setCreateKeyspace(create).build());
    node.change(MetadataCommand.newBuilder().setRaiseFormat(9).build());
    var header = OneNode.header().setIdempotencyKey("key");
    var keeping = PUT.toBuilder().setPut(PUT.getPut().toBuilder().setKeepExpiry(true));
    var both = Operation.newBuilder();
    both.getTransactBuilder().addStepsBuilder().setPut(PUT.getPut());
    both.getTransactBuilder().addStepsBuilder().setKeyspace("other").setPut(PUT.getPut());

    assertEquals(
        Failure.VERSION_UNSUPPORTED.proto(),
        node.execute(header, keeping.build()).outcome().getError().getCode());
    node.execute(header, both.build());
    node.change(MetadataCommand.newBuilder().setRaiseFormat(10).build());
    node.execute(header, both.build());

    var retry = node.shard.written.get(1).toBuilder();
    assertEquals(List.of(3), retry.getIdempotency().getCopyKeyspacesList());
    retry.getIdempotencyBuilder().clearCopyKeyspaces().clearCopyId();
    assertEquals(node.shard.written.get(0), retry.build());
  }

  private static Idempotency identity(String user, String key, Operation write) {
    OperationHeader header = OneNode.header().setIdempotencyKey(key).build();
    return IdempotencyKeys.identity(
        Keyspace.newBuilder().setHashTags(true).build(),
        new OperationRequest(RequestContext.getDefaultInstance(), header, write, user, 0));
  }
}
