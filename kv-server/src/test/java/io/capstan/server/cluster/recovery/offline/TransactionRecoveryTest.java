package io.capstan.server.cluster.recovery.offline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Bounds;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.DropKeyspace;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.peer.v1.CopyShardRequest;
import io.capstan.ring.SliceRanges;
import io.capstan.runtime.Ticker;
import io.capstan.server.cluster.recovery.OfflineShards;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.core.Row;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.log.LogPosition;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.DigestMarks;
import io.capstan.server.strong.apply.ShardApplier;
import io.capstan.server.strong.apply.ShardSnapshots;
import io.capstan.v1.Mode;
import io.capstan.v1.Shard;
import io.capstan.version.LogVersion;
import io.capstan.version.Version;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Recovery from replicas that are at different steps of a transaction. Shard 0 has the intent. */
class TransactionRecoveryTest {
  private static final int PRIMARY = 7;
  private static final int KEYSPACE = 1;
  private static final ByteString KEY = ByteString.copyFromUtf8("key");
  private static final AttemptId ATTEMPT =
      AttemptId.newBuilder().setPrimary(PRIMARY).setBegun(900).build();

  private static final long NOW_MILLIS = 1_800_000_000_000L;

  private RowStore store = new MemoryRowStore();

  @BeforeEach
  void storeARowThatExpires() {
    apply(
        0,
        Command.newBuilder()
            .setKeyspaceIncarnation(KEYSPACE)
            .setWrite(put("old").setTtlMillis(500)));
  }

  static Stream<Write.Builder> writes() {
    return Stream.of(
        put("new"),
        put("new").setTtlMillis(500),
        put("new").setTtlMillis(900),
        Write.newBuilder().setKey(KEY).setDelete(true));
  }

  @ParameterizedTest
  @MethodSource("writes")
  void aCommittedIntentHasTheSameEffectAsItsResolve(Write.Builder write) {
    long index = prepare(write);
    ByteString version = decide(index);
    RowStore transferred = transferSnapshots();
    apply(0, message().setResolve(index).setVersion(version));
    List<String> expected = rowsAndExpiries();
    store = transferred;
    assertNotEquals(expected, rowsAndExpiries());

    recover();

    assertEquals(expected, rowsAndExpiries());
  }

  @Test
  void laterVersionsExceedThatOfACommitFromAPrimaryThatIsAhead() {
    Command.Builder raise = Command.newBuilder();
    raise.getRaiseVersionsBuilder().setFloor(5000);
    apply(PRIMARY, raise);
    long committed = indexOf(decide(prepare(put("new"))));
    assertTrue(committed > 5000);

    recover();

    WriteOutcome later =
        apply(0, Command.newBuilder().setKeyspaceIncarnation(KEYSPACE).setWrite(put("later")));
    assertEquals(committed + 1, indexOf(later.getVersion()));
  }

  @Test
  void allCommittedAdditionsToARowAreApplied() {
    apply(0, Command.newBuilder().setKeyspaceIncarnation(KEYSPACE).setWrite(put("1000")));
    for (int delta : List.of(1, 20, 300)) {
      AttemptId attempt = ATTEMPT.toBuilder().setNonce(delta).build();
      var add = step(put("").setIncrement(delta)).setBounds(Bounds.getDefaultInstance());
      long index =
          apply(0, message().setAttempt(attempt).setPrepare(true).addSteps(add)).getNumber();
      if (delta != 20) {
        TransactionCommand.Builder decision = decision().setAttempt(attempt);
        decision.getDecideBuilder().addIntentsBuilder().setIndex(index);
        apply(PRIMARY, decision);
      }
    }

    recover();

    var read =
        Command.newBuilder().setKeyspaceIncarnation(KEYSPACE).setWrite(put("").setIncrement(0));
    assertEquals(1301, apply(0, read).getNumber());
  }

  /** Lost entries may have given the row's next versions to other sums. */
  @Test
  void aRecoveredSumGetsAVersionAboveAllLostOnes() {
    apply(0, Command.newBuilder().setKeyspaceIncarnation(KEYSPACE).setWrite(put("10")));
    var add = step(put("").setIncrement(1)).setBounds(Bounds.getDefaultInstance());
    decide(apply(0, message().setPrepare(true).addSteps(add)).getNumber());

    recover();

    byte[] key = new ShardKeys(0).row(KEYSPACE, KEY).toBytes();
    Row sum = RowCodec.decode(key, Objects.requireNonNull(store.get(key)));
    assertEquals("11", sum.payload().toStringUtf8());
    assertTrue(((LogVersion) sum.version()).index() >= NOW_MILLIS * 1000, sum::toString);
  }

  @Test
  void anIntentWhosePrimaryIsLostIsDiscarded() {
    prepare(put("new"));
    assertRecoveryChangesNoRow();
  }

  @Test
  void anIntentThatTheCommitRecordDoesNotNameIsDiscarded() {
    decide(prepare(put("new")) + 1);
    assertRecoveryChangesNoRow();
  }

  @Test
  void aCommitRecordWhoseIntentIsLostIsDeleted() {
    decide(5);
    assertRecoveryChangesNoRow();
  }

  @Test
  void aDroppedKeyspaceStaysEmpty() {
    decide(prepare(put("new")));
    apply(
        0,
        Command.newBuilder()
            .setKeyspaceIncarnation(KEYSPACE)
            .setDropKeyspace(DropKeyspace.getDefaultInstance()));
    assertRecoveryChangesNoRow();
  }

  @Test
  void aRebuiltShardGetsTheCommittedRowAndCanCommitDespiteEarlierAborts() {
    decide(prepare(put("new")));
    apply(0, message().setInquire(true));
    var metadata = ClusterMetadata.newBuilder().setClusterId("demo");
    metadata.addKeyspacesBuilder().setName("k").setIncarnation(KEYSPACE).setMode(Mode.MODE_STRONG);

    recover();
    new OfflineShards(store)
        .copy(
            new ClusterState(metadata.build()),
            0,
            SliceRanges.assign(Shard.newBuilder().setId(8).build(), SliceRanges.ALL));

    var attempt = AttemptId.newBuilder().setPrimary(8).setBegun(open(8).position().index());
    WriteOutcome outcome =
        apply(
            8,
            decision()
                .setAttempt(attempt)
                .addSteps(
                    step(Write.newBuilder().setKey(ByteString.copyFromUtf8("other")).setPut(KEY))));
    assertTrue(outcome.getApplied(), outcome::toString);
    byte[] key = new ShardKeys(8).row(KEYSPACE, KEY).toBytes();
    assertEquals(
        "new",
        RowCodec.decode(key, Objects.requireNonNull(store.get(key))).payload().toStringUtf8());
  }

  private static long indexOf(ByteString version) {
    return ((LogVersion) Version.parse(version.toByteArray())).index();
  }

  private void assertRecoveryChangesNoRow() {
    List<String> before = rowsAndExpiries();
    recover();
    assertEquals(before, rowsAndExpiries());
  }

  /** Runs twice, as after an interruption. */
  private void recover() {
    assertTrue(records() > 0);
    new TransactionRecovery(store, NOW_MILLIS).run();
    new TransactionRecovery(store, NOW_MILLIS).run();
    assertEquals(0, records());
  }

  private int records() {
    return open(0).transactions().locks().count() + open(PRIMARY).transactions().commits().size();
  }

  /** Returns a store that has received both shards by snapshot transfer. */
  private RowStore transferSnapshots() {
    var snapshots =
        new ShardSnapshots(() -> store, prefixes -> prefixes, Ticker.system(), new Random(1));
    var batch = new RowStore.Batch();
    for (int shard : List.of(0, PRIMARY)) {
      snapshots
          .answer(CopyShardRequest.newBuilder().setShard(shard).build())
          .getEntriesList()
          .forEach(
              entry -> batch.put(entry.getKey().toByteArray(), entry.getValue().toByteArray()));
      snapshots.end(shard);
    }
    RowStore copy = new MemoryRowStore();
    copy.write(batch);
    return copy;
  }

  private List<String> rowsAndExpiries() {
    var keys = new ShardKeys(0);
    List<String> entries = new ArrayList<>();
    try (RowStore.View view = store.snapshot()) {
      for (RowKey prefix : List.of(keys.row(KEYSPACE, ByteString.EMPTY), keys.expiries(KEYSPACE))) {
        view.entries(prefix, RowStore.PageLimit.FIRST)
            .forEach(entry ->
                entries.add(Arrays.toString(entry.key()) + Arrays.toString(entry.value())));
      }
    }
    return entries;
  }

  private long prepare(Write.Builder write) {
    return apply(0, message().setPrepare(true).addSteps(step(write))).getNumber();
  }

  private ByteString decide(long intentIndex) {
    TransactionCommand.Builder decision = decision();
    decision.getDecideBuilder().addIntentsBuilder().setShard(0).setIndex(intentIndex);
    WriteOutcome outcome = apply(PRIMARY, decision);
    assertTrue(outcome.hasCommit());
    return outcome.getVersion();
  }

  private static TransactionCommand.Builder decision() {
    return message().setDecide(TransactionCommand.Decide.newBuilder().setPrepared(Steps.NONE_YET));
  }

  private static TransactionCommand.Builder message() {
    return TransactionCommand.newBuilder().setAttempt(ATTEMPT);
  }

  private static TransactionStep.Builder step(Write.Builder write) {
    return TransactionStep.newBuilder().setKeyspaceIncarnation(KEYSPACE).setWrite(write);
  }

  private static Write.Builder put(String value) {
    return Write.newBuilder().setKey(KEY).setPut(ByteString.copyFromUtf8(value));
  }

  private WriteOutcome apply(int shard, TransactionCommand.Builder message) {
    return apply(shard, Command.newBuilder().setTransaction(message));
  }

  private WriteOutcome apply(int shard, Command.Builder command) {
    ShardApplier applier = open(shard);
    byte[] entry =
        EntryCodec.encode(ShardEntry.newBuilder().setTimeMillis(1000).addCommands(command).build());
    var next = new LogPosition(1, Math.max(1, applier.position().index() + 1));
    return applier.apply(next, ByteBuffer.wrap(entry)).outcomes().get(0);
  }

  private ShardApplier open(int shard) {
    var keys = new ShardKeys(shard);
    var applier = new ShardApplier(store, keys, new DigestMarks(store, keys, Runnable::run));
    var unused = applier.restore();
    return applier;
  }
}
