package io.capstan.client.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Target;
import io.capstan.client.session.HeldToken;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Retention;
import io.capstan.v1.Shard;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The conditions under which a batch may commit across shards (protocols/transactions.md R23). */
final class SingleShardBatchTest {
  /** Enough keys to reach both shards. */
  private static final int MANY_KEYS = 16;

  private final ClusterView view =
      new ClusterView(
          GetClusterResponse.newBuilder()
              .addShards(Shard.newBuilder().setId(0).setLineage(1))
              .addShards(Shard.newBuilder().setId(1).setLineage(2))
              .addKeyspaces(keyspace("strong", Mode.MODE_STRONG))
              .addKeyspaces(keyspace("eventual", Mode.MODE_EVENTUAL))
              .addKeyspaces(
                  keyspace("history", Mode.MODE_STRONG).setHistory(Retention.getDefaultInstance()))
              .build());

  @ParameterizedTest
  @CsvSource({"strong, false", "eventual, true", "unknown, true"})
  void onlyAKnownStrongKeyspaceSpansShards(String keyspace, boolean singleShard) {
    WriteState write = new WriteState(batch(keyspace));

    write.routedBy(view);

    assertEquals(singleShard, write.isSingleShard());
  }

  @Test
  void aBatchInAKeyspaceWithHistoryIsNeverInDoubt() {
    HeldToken session = new HeldToken(Optional.empty());
    Envelope envelope = new Envelope(session, () -> 0, "");

    envelope.markInDoubt(view, batch("history"));
    assertTrue(session.inDoubt().isEmpty());

    envelope.markInDoubt(view, batch("strong"));
    assertFalse(session.inDoubt().isEmpty());
  }

  @Test
  void aDeadlineBeforeTheRetryAcrossShardsIsReportedAsUnavailable() {
    CapstanException refusal = CapstanException.of(Failure.CROSS_SHARD, "single_shard is set");

    assertEquals(Failure.UNAVAILABLE, FinalFailures.deadlineExceeded(refusal, 100, 1).failure());
  }

  private static Keyspace.Builder keyspace(String name, Mode mode) {
    return Keyspace.newBuilder().setName(name).setMode(mode);
  }

  private static Request batch(String keyspace) {
    Operation.Builder operation = Operation.newBuilder();
    for (int i = 0; i < MANY_KEYS; i++) {
      ByteString key = ByteString.copyFromUtf8("key-" + i);
      operation.getBatchWriteBuilder().addWritesBuilder().getDeleteBuilder().setKey(key);
    }
    OperationHeader header = OperationHeader.newBuilder().setKeyspace(keyspace).build();
    return new Request(operation.build(), header, unused -> Target.shard(0), 1);
  }
}
