package io.capstan.client;

import static io.capstan.client.Outcomes.bytes;
import static io.capstan.client.Outcomes.done;
import static io.capstan.client.Outcomes.failed;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.error.Failure;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.v1.OperationHeader;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The requests that the client sends while shard 0 gives half of its slices to shard 5. */
final class SplitRoutingTest {
  /** A key in slice 203. */
  private static final byte[] MOVING = bytes("hello");

  private FakeCluster cluster;
  private CapstanClient client;
  private AsyncKeyspace keyspace;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster(1);
    client = cluster.client().deadline(Duration.ofMinutes(1)).build();
    keyspace = client.keyspaceAsync("k");
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void aBatchAcrossShardsGoesToTheShardOfItsFirstKey() throws Exception {
    byte[] staying =
        IntStream.range(0, 99)
            .mapToObj(i -> bytes("k" + i))
            .filter(key -> Token.sliceOf(key) < 128)
            .findFirst()
            .orElseThrow();
    cluster.splits(true);
    done(keyspace.batchWrite(List.of(WriteOp.put(MOVING, MOVING), WriteOp.put(staying, MOVING))));
    assertEquals("5: 128-255", target(received()));
  }

  @Test
  void slicesAreSentOnlyAfterASplit() throws Exception {
    done(keyspace.put(MOVING, MOVING));
    assertFalse(received().hasSlices());
    cluster.splits(true);
    done(client.cluster());
    done(keyspace.put(MOVING, MOVING));
    assertEquals("5: 128-255", target(received()));
    assertEquals(1, done(client.cluster()).movesLeft().migrations());
  }

  @Test
  void aRefusedWriteFollowsItsSliceWithANewSession() throws Exception {
    cluster.splits(false);
    cluster.node(1).next(Behaviour.held());
    var write = keyspace.put(MOVING, MOVING);
    OperationHeader first = received();
    cluster.splits(true);
    done(client.cluster());
    cluster.forgetSessions();
    cluster.node(1).answerHeld();
    done(write);
    OperationHeader second = received();
    assertEquals(List.of("0: 0-255", "5: 128-255"), List.of(target(first), target(second)));
    assertNotEquals(first.getRequestId().getSession(), second.getRequestId().getSession());
  }

  @Test
  void aWriteToAFrozenSliceDoesNotHoldItsPlaceInTheWindow() throws Exception {
    cluster.splits(false);
    cluster.node(1).next(Behaviour.refuse(Failure.UNAVAILABLE));
    done(keyspace.put(MOVING, MOVING));
    long refused = received().getRequestId().getSequence();
    assertEquals(refused + 1, received().getRequestId().getFirstIncomplete());
  }

  @Test
  void anUnknownWriteKeepsItsTargetAndId() throws Exception {
    cluster.splits(false);
    cluster
        .node(1)
        .next(
            Behaviour.applyThenBreakStream(),
            Behaviour.refuse(Failure.UNAVAILABLE),
            Behaviour.refuse(Failure.DISK_FULL));
    UnknownWrite write = UnknownWrite.of(failed(keyspace.increment(MOVING, 1))).orElseThrow();
    cluster.splits(true);
    done(client.cluster());
    done(client.outcome(write.requestId()));
    done(keyspace.retry(write));
    OperationHeader first = received();
    for (int i = 0; i < 4; i++) {
      OperationHeader later = received();
      assertEquals("0: 0-255", target(later));
      assertEquals(first.getRequestId(), later.getRequestId());
    }
    assertEquals("1", cluster.row("hello"));
  }

  private OperationHeader received() throws InterruptedException {
    return cluster.node(1).received().getHeader();
  }

  private static String target(OperationHeader header) {
    return header.getShard() + ": " + SliceRanges.format(header.getSlices());
  }
}
