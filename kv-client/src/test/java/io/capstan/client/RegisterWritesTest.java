package io.capstan.client;

import static io.capstan.client.Outcomes.bytes;
import static io.capstan.client.Outcomes.done;
import static io.capstan.client.Outcomes.failed;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.error.Failure;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Level;
import io.capstan.v1.RequestFrame;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Writes to linearizable registers: each asks for the latest stamp first (quorums.md Q8). */
final class RegisterWritesTest {
  private static final Instant NOW = Instant.ofEpochMilli(1_000_000);

  /** A stamp from a writer whose clock is ahead. */
  private static final Stamp AHEAD =
      new Stamp(HybridTime.ofMillis(NOW.toEpochMilli() + 3000), -1, -1, 5);

  private FakeCluster cluster;
  private CapstanClient client;
  private AsyncKeyspace keyspace;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster(1);
    client = cluster.client().clock(() -> NOW).prefer("n1").build();
    done(client.admin().createRegisterKeyspace("r", KeyspaceOptions.getDefaultInstance()));
    keyspace = client.keyspaceAsync("r");
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  private static Stamp stamp(RequestFrame.Item write) {
    assertTrue(
        write.getHeader().getStampIsLater(), "the write must be flagged as following a stamp read");
    return (Stamp) Version.parse(write.getHeader().getStamp().toByteArray());
  }

  @Test
  void aWriteReadsTheLatestStampAndUsesAHigherOne() throws Exception {
    cluster.node(1).latestStampIs(AHEAD);
    done(keyspace.put(bytes("a"), bytes("1")));
    RequestFrame.Item stampRead = cluster.node(1).received();
    assertTrue(stampRead.getOperation().getGet().getStampOnly());
    assertEquals("a", stampRead.getOperation().getGet().getKey().toStringUtf8());
    assertEquals(Level.LEVEL_STRONG, stampRead.getHeader().getLevel());
    RequestFrame.Item put = cluster.node(1).received();
    assertTrue(put.getOperation().hasPut());
    assertTrue(stamp(put).compareTo(AHEAD) > 0);
  }

  @Test
  void aRetryReusesItsStampWithoutAnotherStampRead() throws Exception {
    cluster.node(1).next(Behaviour.honest(), Behaviour.applyThenBreakStream());
    done(keyspace.delete(bytes("a")));
    assertTrue(cluster.node(1).received().getOperation().hasGet());
    Stamp first = stamp(cluster.node(1).received());
    int second = cluster.node(2).receivedCount() > 0 ? 2 : 3;
    assertEquals(first, stamp(cluster.node(second).received()));
    assertEquals(1, cluster.node(2).receivedCount() + cluster.node(3).receivedCount());
  }

  @Test
  void nothingIsWrittenIfTheStampReadFails() throws Exception {
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).always(Behaviour.refuse(Failure.UNAVAILABLE));
    }
    AsyncKeyspace brief =
        keyspace.with(RequestOptions.DEFAULT.withDeadline(Duration.ofMillis(300)));
    assertEquals(Failure.UNAVAILABLE, failed(brief.put(bytes("a"), bytes("1"))).failure());
    for (int node = 1; node <= 3; node++) {
      for (int count = cluster.node(node).receivedCount(); count > 0; count--) {
        assertTrue(cluster.node(node).received().getOperation().hasGet());
      }
    }
  }

  @Test
  void bothPhasesOfAWriteCountAsOneCallInFlight() throws Exception {
    try (CapstanClient two = cluster.client().callsUnderWayMax(2).prefer("n1").build()) {
      cluster.node(1).next(Behaviour.held(), Behaviour.held());
      var first = two.keyspaceAsync("r").put(bytes("a"), bytes("1"));
      cluster.node(1).received();
      var second = two.keyspaceAsync("r").put(bytes("b"), bytes("2"));
      cluster.node(1).received();
      cluster.node(1).answerHeld();
      done(first);
      done(second);
    }
  }

  @Test
  void writesToOtherKeyspacesSkipTheStampRead() throws Exception {
    done(
        client
            .admin()
            .createKeyspace(
                "e", io.capstan.v1.Mode.MODE_EVENTUAL, KeyspaceOptions.getDefaultInstance()));
    done(client.keyspaceAsync("e").put(bytes("a"), bytes("1")));
    RequestFrame.Item put = cluster.node(1).received();
    assertTrue(put.getOperation().hasPut());
    assertFalse(put.getHeader().getStampIsLater());
  }
}
