package io.capstan.server.coordinator.strong;

import static io.capstan.server.coordinator.Operations.get;
import static io.capstan.server.coordinator.Operations.text;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.protocol.Feature;
import io.capstan.ring.SliceRanges;
import io.capstan.server.coordinator.OneNode;
import io.capstan.v1.FeedRead;
import io.capstan.v1.Get;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.Reserve;
import io.capstan.v1.Transact;
import io.capstan.watch.FeedBookmarks;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each wait of a read counts against its own keyspace's share of the shard's queues. */
class QueueSharesTest {
  private static final int KEYSPACE = 1;

  private final OneNode node = new OneNode();

  @BeforeEach
  void finishTheUpgrade() {
    node.metadata = node.metadata.toBuilder().setFormat(Feature.LOCKING_READS.format()).build();
  }

  @Test
  void aReadOfAnExpiredRow() {
    node.row("k", text("v").toByteArray(), node.nowMillis);
    node.shard.ticksWith(() -> node.shardTime(node.nowMillis));

    Outcome outcome = node.outcome(get("k"));

    assertEquals(List.of(KEYSPACE, KEYSPACE), node.shard.keyspaces, outcome::toString);
  }

  @Test
  void aFeedReadThatAsksForATick() {
    var feed =
        FeedRead.newBuilder().setTick(true).setFrom(FeedBookmarks.oldest(1, SliceRanges.ALL));

    Outcome outcome =
        node.outcome(
            Operation.newBuilder().setReadChanges(ReadChanges.newBuilder().setFeed(feed)).build());

    assertEquals(List.of(KEYSPACE, KEYSPACE), node.shard.keyspaces, outcome::toString);
  }

  @Test
  void aLockingReadThatBlocksWrites() {
    var read =
        Transact.newBuilder()
            .addSteps(Transact.Step.newBuilder().setGet(Get.newBuilder().setKey(text("k"))))
            .setReserve(Reserve.newBuilder().setId(1).addExclusive(0).setBlocksWrites(true));

    Outcome outcome = node.outcome(Operation.newBuilder().setTransact(read).build());

    assertEquals(List.of(KEYSPACE), node.shard.keyspaces, outcome::toString);
  }
}
