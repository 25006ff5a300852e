package io.capstan.client;

import static io.capstan.client.Outcomes.bytes;
import static io.capstan.client.Outcomes.done;
import static io.capstan.client.Outcomes.failed;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.GetResult;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import io.capstan.v1.Outcome;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests outcome lookups by request id, for writes whose response was lost. */
final class WriteOutcomesTest {
  private FakeCluster cluster;
  private CapstanClient client;
  private CapstanClient operator;
  private AsyncKeyspace keyspace;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster(2);
    client = cluster.client().prefer("n1").build();
    operator = cluster.client().build();
    keyspace = client.keyspaceAsync("k");
  }

  @AfterEach
  void stop() {
    client.close();
    operator.close();
    cluster.close();
  }

  /** Asserts that a write has an unknown outcome, and returns its request id. */
  private String lost(Behaviour behaviour, CompletionStage<?> write) throws Exception {
    CapstanException failure = failed(write);
    assertEquals(Failure.OUTCOME_UNKNOWN, failure.failure(), behaviour::toString);
    String id = UnknownWrite.of(failure).orElseThrow().requestId();
    assertTrue(failure.toString().contains("request id " + id), failure::toString);
    assertTrue(id.matches("[A-Za-z][A-Za-z0-9_-]+"), id);
    return id;
  }

  private Behaviour next(Behaviour first) {
    cluster.node(1).next(first, Behaviour.refuse(Failure.DISK_FULL));
    return first;
  }

  private <T extends WriteResult> T answered(Class<T> kind, String id) throws Exception {
    WriteOutcome.Done outcome =
        assertInstanceOf(WriteOutcome.Done.class, done(operator.outcome(id)));
    return assertInstanceOf(kind, outcome.result());
  }

  @Test
  void anotherClientCanLookUpTheResultOfAnAppliedWrite() throws Exception {
    Behaviour lost = next(Behaviour.applyThenBreakStream());
    String sum = lost(lost, keyspace.increment(bytes("n"), 5));
    assertEquals(5, answered(WriteResult.Increment.class, sum).value());
    next(lost);
    String put = lost(lost, keyspace.put(bytes("a"), bytes("1")));
    assertArrayEquals(
        done(keyspace.get(bytes("a"))).value().orElseThrow().version(),
        answered(WriteResult.Put.class, put).version());
    next(lost);
    String cas = lost(lost, keyspace.putIfAbsent(bytes("a"), bytes("2")));
    assertFalse(answered(WriteResult.CompareAndSet.class, cas).outcome().applied());
  }

  @Test
  void aBatchHasOneIdAndAResultForEachWrite() throws Exception {
    List<WriteOp> writes =
        IntStream.range(0, 500).mapToObj(i -> WriteOp.increment(bytes("{t}"), i)).toList();
    Behaviour lost = next(Behaviour.applyThenBreakStream());
    String id = lost(lost, keyspace.batchWrite(writes));
    assertTrue(id.length() < 120, "a long batch has a short id: " + id);
    List<WriteResult> results = answered(WriteResult.Batch.class, id).outcome().results();
    assertEquals(500, results.size());
    assertInstanceOf(WriteResult.Increment.class, results.get(499));
  }

  @Test
  void aLookupFencesAnUnappliedWriteAgainstRetries() throws Exception {
    next(Behaviour.breakStream());
    CapstanException failure = failed(keyspace.put(bytes("a"), bytes("1")));
    UnknownWrite write = UnknownWrite.of(failure).orElseThrow();
    WriteOutcome.Never never =
        assertInstanceOf(WriteOutcome.Never.class, done(operator.outcome(write.requestId())));
    assertEquals(Failure.FENCED, never.failure());
    CapstanException refusal = failed(keyspace.retry(write));
    assertEquals(Failure.FENCED, refusal.failure(), "definite despite the earlier lost attempt");
    assertNull(cluster.row("a"));
  }

  @Test
  void theOutcomeIsUnknownOnceTheSessionHasExpired() throws Exception {
    Behaviour lost = next(Behaviour.applyThenBreakStream());
    String id = lost(lost, keyspace.put(bytes("a"), bytes("1")));
    cluster.forgetSessions();
    assertInstanceOf(WriteOutcome.Unknown.class, done(operator.outcome(id)));
  }

  @Test
  void anEventualPutIsConfirmedOnlyIfTheRowHasItsStamp() throws Exception {
    done(
        client
            .admin()
            .createKeyspace("e", Mode.MODE_EVENTUAL, KeyspaceOptions.getDefaultInstance()));
    cluster.node(2).always(Behaviour.refuse(Failure.DISK_FULL));
    cluster.node(3).always(Behaviour.refuse(Failure.DISK_FULL));
    Behaviour lost = Behaviour.applyThenBreakStream();
    cluster.node(1).next(lost);
    String id = lost(lost, client.keyspaceAsync("e").put(bytes("a"), bytes("1")));
    cluster.node(2).always(Behaviour.honest());
    cluster.node(3).always(Behaviour.honest());
    ByteString stamp = cluster.node(1).received().getHeader().getStamp();

    WriteOutcome.Unknown unknown =
        assertInstanceOf(WriteOutcome.Unknown.class, done(operator.outcome(id)));
    assertTrue(unknown.reason().contains("keyspace 'e' is EVENTUAL"), unknown::reason);

    GetResult row = GetResult.newBuilder().setFound(true).setVersion(stamp).build();
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).always(Behaviour.answer(Outcome.newBuilder().setGet(row).build()));
    }
    assertArrayEquals(stamp.toByteArray(), answered(WriteResult.Put.class, id).version());
  }

  @Test
  void aMalformedOrForeignRequestIdIsRefused() throws Exception {
    Behaviour lost = next(Behaviour.applyThenBreakStream());
    String id = lost(lost, keyspace.put(bytes("a"), bytes("1")));
    for (String text : List.of("", "hello", "-" + id, id.substring(1), id.substring(0, 20))) {
      assertEquals(Failure.INVALID_ARGUMENT, failed(operator.outcome(text)).failure(), text);
    }
    try (FakeCluster other = new FakeCluster(2)) {
      other.isReplaced();
      try (CapstanClient stranger = other.client().build()) {
        CapstanException refusal = failed(stranger.outcome(id));
        assertEquals(Failure.INVALID_ARGUMENT, refusal.failure());
        assertTrue(
            refusal.toString().contains("belongs to a cluster other than"), refusal::toString);
      }
    }
  }
}
